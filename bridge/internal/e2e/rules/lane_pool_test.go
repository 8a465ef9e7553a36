package rules

import (
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/extensions/nats/natstest"
	"callboard/bridge/extensions/nats/pool"
)

// deployPool starts two linked brokers, and stops the second before the carts join the pool.
func (s *laneSite) deployPool(t *testing.T, nats natstest.Servers) {
	conn, err := natsconn.Connect(t.Context(), config.NATS{Servers: nats.URLs()}, natsconn.Options{})
	s.Must(err)
	t.Cleanup(conn.Close)
	bucket, err := pool.Create(t.Context(), conn, config.Fleet{Name: "lab", Replicas: 1})
	s.Must(err)
	text := "[pool]\nname = \"lab\"\n" + nats.TOML() + laneRule
	s.Use(s.Mesh(text, text)...)
	s.Brokers[1].Stop()
	for _, c := range s.carts {
		s.Must(bucket.Add(t.Context(), []config.Player{{Address: c.player.Address, Robot: c.name()}}))
	}
	s.Brokers[0].AwaitRobots(2)
}

// awaitMove waits until a broker has opened a cart anew, and the owner has driven on.
func (s *laneSite) awaitMove(cause func()) {
	s.Helper()
	began := time.Now()
	cause()
	s.Until("a cart has moved", func() bool { return s.owner.OpenedAt().After(began) || s.waiter.OpenedAt().After(began) })
	s.awaitProgress()
}

func (s *laneSite) awaitProgress() {
	s.Helper()
	goal := s.owner.X() + 0.5
	s.Until("a cart drives", func() bool { return s.owner.X() > goal || s.waiter.HasMoved() })
	if s.waiter.HasMoved() {
		s.Fatal("the waiter has driven")
	}
}

// One cart is handed over to a broker that joins, and the other follows after a crash.
func TestOrderStaysInPool(t *testing.T) {
	s := newSite(t, realDriver)
	s.deployPool(t, natstest.For(t, 1))
	s.owner.Place(2)
	s.control(s.owner, s.Client(s.Brokers...))
	s.awaitProgress()
	s.waiter.Place(2)
	s.awaitProgress()
	s.control(s.waiter, s.Client(s.Brokers...))
	s.awaitMove(s.Brokers[1].Start)
	s.awaitMove(s.Brokers[0].Kill)
}
