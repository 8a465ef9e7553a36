//go:build !quick

package bridge

import (
	"callboard/bridge/extensions"
	"callboard/bridge/extensions/nats/pool"
	"callboard/bridge/extensions/nats/spare"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/internal/concurrent"
)

func newSpare(env extensions.Environment) (extensions.Role, error) { return spare.New(env), nil }

// joinPool returns the broker's membership of its pool.
func (b *life) joinPool() (extensions.Pool, error) {
	c := b.settings.Load()
	member := pool.New(pool.Config{
		Fleet: *c.Fleet, Broker: c.Broker.ID, Own: c.Players, Reader: shareReader{b}, Clock: b.clock, Metrics: b.metrics, Logger: b.config.Logger,
		Limits: func() string { return b.settings.Load().limits },
	})
	return poolMember{Member: member, settings: &b.settings}, nil
}

// poolMember implements extensions.Pool. A server that the configuration lists needs no claim.
type poolMember struct {
	*pool.Member
	settings *concurrent.Pointer[settings]
}

func (m poolMember) Claim(robot string) extensions.Claim {
	if h := m.Holding(robot); h != nil && !m.settings.Load().lists(h.Player) {
		return h
	}
	return nil
}

func (m poolMember) Claims() (all []extensions.Claim) {
	for _, h := range m.Holdings() {
		if !m.settings.Load().lists(h.Player) {
			all = append(all, h)
		}
	}
	return all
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
