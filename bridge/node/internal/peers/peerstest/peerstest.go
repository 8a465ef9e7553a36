// Package peerstest builds what the node's parts need in tests, without a node.
package peerstest

import (
	"context"
	"encoding/json"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/internal/clock"
	"callboard/subscribe"
)

// Alone returns the network of a broker b1 without neighbours. The test waits for its goroutines.
func Alone(t *testing.T) *peers.Network {
	t.Helper()
	broker, err := overlay.New(api.Config{ID: "b1"})
	if err != nil {
		t.Fatal(err)
	}
	inspect := func(_ context.Context, read func(*overlay.Broker)) error {
		read(broker)
		return nil
	}
	network := &peers.Network{Lifetime: t.Context(), Config: peers.Config{
		ID: "b1", Clock: clock.New(), Log: slog.New(slog.DiscardHandler), Running: new(sync.WaitGroup),
		Inspect: inspect, InspectUrgently: inspect,
	}}
	network.IsLocal = func(string) bool { return true }
	t.Cleanup(network.Running.Wait)
	return network
}

type discard struct{}

func (discard) Matched(string, *subscribe.Matched, time.Time) {}
func (discard) Robot(robots.Event)                            {}
func (discard) Failed(subscribe.Failure)                      {}

// Robots returns a robot r0 that never connects, and its matcher.
func Robots(t *testing.T) (*robots.Robots, *subscribe.Matcher) {
	t.Helper()
	matcher, err := subscribe.New(subscribe.Config{})
	if err != nil {
		t.Fatal(err)
	}
	local, err := robots.New(robots.Config{Matcher: matcher, Sink: discard{}, Servers: []robots.Server{{Address: "nowhere:1", Robot: "r0"}}})
	if err != nil {
		t.Fatal(err)
	}
	return local, matcher
}

// ExpectAnswer checks a question's bytes, and that its answer contains a string.
func ExpectAnswer(t *testing.T, network *peers.Network, question any, wire, part string) {
	t.Helper()
	if body, err := json.Marshal(question); string(body) != wire {
		t.Errorf("the question is %s (%v), want %s", body, err, wire)
	}
	answer, err := network.Answer(t.Context(), []byte(wire))
	if err != nil || !strings.Contains(string(answer), part) {
		t.Errorf("%s is answered with %s (%v), want %s in it", wire, answer, err, part)
	}
}
