package network

import (
	"slices"

	"callboard/bridge/overlay/api"
)

// DescribeRoutes describes all routes, by key.
func (b *Network) DescribeRoutes() []api.RouteInfo {
	all := make([]api.RouteInfo, 0, len(b.routes))
	for _, r := range b.routes {
		all = append(all, r.info())
	}
	slices.SortFunc(all, func(r, s api.RouteInfo) int { return r.Key.Compare(s.Key) })
	return all
}

// DescribeRoute describes a key's route, if there is one.
func (b *Network) DescribeRoute(k api.Key) (api.RouteInfo, bool) {
	r := b.routes[k]
	if r == nil {
		return api.RouteInfo{}, false
	}
	return r.info(), true
}

// RouteCount returns how many there are.
func (b *Network) RouteCount() int { return len(b.routes) }

func (r *Route) info() api.RouteInfo {
	return api.RouteInfo{Key: r.key, Epoch: r.Epoch, Down: r.Down, Up: r.Up, Num: r.num}
}

// Pending counts unfinished fetches and tombstones.
func (b *Network) Pending() (fetches, tombstones int) {
	for _, all := range b.fetches {
		fetches += len(all)
	}
	return fetches, len(b.dead)
}
