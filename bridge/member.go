//go:build !quick

package bridge

import (
	"context"

	"callboard/bridge/extensions/nats/pool"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
)

// newMember returns what has the broker read its share of a fleet.
func (b *life) newMember() (func(context.Context) error, error) {
	c := b.settings.Load()
	member := pool.New(pool.Config{
		Fleet: *c.Fleet, Broker: c.Broker.ID, Own: c.Players, Reader: shareReader{b}, Clock: b.clock, Metrics: b.metrics, Logger: b.config.Logger,
		Limits: func() string { return b.settings.Load().limits },
	})
	b.setOwn = member.SetOwn
	b.fleetRobots = member.Robots
	b.claims = func(robot string) fleetClaim {
		if h := member.Holding(robot); h != nil && !b.settings.Load().lists(h.Player) {
			return h
		}
		return nil
	}
	b.allClaims = func() (all []fleetClaim) {
		for _, h := range member.Holdings() {
			if !b.settings.Load().lists(h.Player) {
				all = append(all, h)
			}
		}
		return all
	}
	return member.Run, nil
}

// shareReader implements pool.Reader.
type shareReader struct{ *life }

func (r shareReader) Add(shares []pool.Share) error {
	r.reloading.Lock()
	defer r.reloading.Unlock()
	var servers []robots.Server
	for _, s := range shares {
		one := share{s.Player, api.Turn(s.Turn)}
		r.shares[s.Player.Address] = one
		if !r.settings.Load().lists(s.Player) {
			servers = append(servers, r.sharedServer(one))
		}
	}
	return r.robots.Add(servers)
}

func (r shareReader) Remove(addresses []string) {
	r.reloading.Lock()
	defer r.reloading.Unlock()
	for _, address := range addresses {
		delete(r.shares, address)
	}
	r.robots.Remove(addresses)
}
