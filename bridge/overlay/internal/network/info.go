package network

import (
	"slices"

	"callboard/bridge/overlay/api"
)

// RouteInfo describes one route.
type RouteInfo struct {
	Key   api.Key
	Epoch api.Epoch
	Down  api.BrokerID // this broker: the client's edge is here
	Up    api.BrokerID // "": no way up, or the source is here
	Num   uint64
}

// DescribeRoutes describes all routes, by key.
func (b *Network) DescribeRoutes() []RouteInfo {
	all := make([]RouteInfo, 0, len(b.routes))
	for _, r := range b.routes {
		all = append(all, r.info())
	}
	slices.SortFunc(all, func(r, s RouteInfo) int { return r.Key.Compare(s.Key) })
	return all
}

// DescribeRoute describes a key's route, if there is one.
func (b *Network) DescribeRoute(k api.Key) (RouteInfo, bool) {
	r := b.routes[k]
	if r == nil {
		return RouteInfo{}, false
	}
	return r.info(), true
}

// RouteCount returns how many there are.
func (b *Network) RouteCount() int { return len(b.routes) }

func (r *Route) info() RouteInfo { return RouteInfo{r.key, r.Epoch, r.Down, r.Up, r.num} }

// Pending counts unfinished fetches and tombstones.
func (b *Network) Pending() (fetches, tombstones int) {
	for _, all := range b.fetches {
		fetches += len(all)
	}
	return fetches, len(b.dead)
}
