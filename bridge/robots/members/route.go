package members

import "slices"

// Route lists the brokers that lead from this one to another, which is last. It is a value of
// api.SpaceRoutes, with that broker as its key.
type Route []string

// Broker returns the broker that the route leads to.
func (r Route) Broker() string { return r[len(r)-1] }

// Network is the network as one broker sees it at present.
type Network struct {
	Self       string
	Neighbours []string            // those that Self is configured with
	Reachable  []string            // the other brokers
	Links      map[string][]string // by broker: its neighbours whose links are up
}

// Routes returns a shortest route to each reachable broker, by broker. The route to a configured
// neighbour is always the direct one, so that removing the neighbour is enough to forget its robots.
func (n Network) Routes() map[string]Route {
	routes := map[string]Route{}
	for queue := []string{n.Self}; len(queue) > 0; queue = queue[1:] {
		from := queue[0]
		for _, to := range n.Links[from] {
			isLinked := slices.Contains(n.Links[to], from) && slices.Contains(n.Reachable, to)
			if isLinked && routes[to] == nil {
				routes[to] = append(slices.Clone(routes[from]), to)
				queue = append(queue, to)
			}
		}
	}
	for _, id := range n.Neighbours {
		routes[id] = Route{id}
	}
	return routes
}

// Witness returns the broker that can say whether a member at the end of a route is still
// expected. That is the member's own broker if it is reachable. Otherwise it is the last one
// before the route breaks, and lost is the next.
func (n Network) Witness(route Route) (witness, lost string) {
	if slices.Contains(n.Reachable, route.Broker()) {
		return route.Broker(), ""
	}
	witness = n.Self
	for _, id := range route {
		if !slices.Contains(n.Reachable, id) {
			lost = id
			break
		}
		witness = id
	}
	return witness, lost
}
