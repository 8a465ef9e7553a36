//go:build !quick

package bridge

import (
	"context"

	"callboard/bridge/fleet"
	"callboard/bridge/overlay"
	"callboard/bridge/robots"
)

// newMember returns what has the broker read its share of a fleet.
func (b *life) newMember() (func(context.Context) error, error) {
	c := b.config.Config
	return fleet.New(fleet.Config{
		Fleet: *c.Fleet, Broker: c.Broker.ID, Own: c.Players, Reader: shareReader{b}, Clock: b.clock, Metrics: b.metrics, Logger: b.config.Logger,
	}).Run, nil
}

// shareReader implements fleet.Reader.
type shareReader struct{ *life }

func (r shareReader) Add(shares []fleet.Share) error {
	servers := make([]robots.Server, len(shares))
	for i, s := range shares {
		servers[i] = r.server(s.Player)
		servers[i].Turn = overlay.Turn(s.Turn)
	}
	return r.robots.Add(servers)
}

func (r shareReader) Remove(addresses []string) { r.robots.Remove(addresses) }
