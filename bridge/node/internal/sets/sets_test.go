package sets

import (
	"slices"
	"testing"

	"callboard/bridge/node/internal/peers/peerstest"
	"callboard/bridge/overlay/api"
	"callboard/bridge/subscriptions"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

func TestSetAt(t *testing.T) {
	s := &tested{}
	s.add(10, 1)
	s.add(20, 2)
	s.add(21, 3)
	for version, want := range map[uint64]uint64{5: 1, 10: 1, 19: 1, 20: 2, 21: 3, 99: 3} {
		if got := s.by(version); got != want {
			t.Errorf("a reading tested by version %d belongs to set %d, expected %d", version, got, want)
		}
	}
}

func TestRestoredSetIsCompiledAndInstalled(t *testing.T) {
	local, matcher := peerstest.Robots(t)
	network := peerstest.Alone(t)
	inputs := make(chan api.Input, 1)
	network.Enqueue = func(in api.Input) { inputs <- in }
	work := make(chan func(), 1)
	all := New(Config{Network: network, Matcher: matcher, Later: func(f func()) { work <- f }})
	near := &api.Subscription{Subscription: protocol.Subscription{ID: "near", Condition: "laser.min < 1"}}
	all.Install(&api.Install{Handle: 1, Set: 5, Put: []*api.Subscription{near}}, nil, true)
	all.Start(t.Context(), local)
	for !all.IsRestored() {
		next := <-work
		next()
	}
	if _, isInstalled := (<-inputs).(*api.Installed); !isInstalled {
		t.Error("the overlay was not notified")
	}
	if set, _ := all.SetOf(1, matcher.Version()); set != 5 || matcher.Size() != 1 {
		t.Errorf("set %d has %d conditions, want set 5 with one", set, matcher.Size())
	}
}

func TestFewClientsArePrimedTogether(t *testing.T) {
	_, matcher := peerstest.Robots(t)
	var selected []string
	changesOf := func(trigger string, keys ...api.Handle) (changes []*install) {
		program, problem := matcher.Compile(protocol.Subscription{ID: "near", Condition: "laser.min < 1", Trigger: trigger, Robots: selected})
		if problem != nil {
			t.Fatal(problem)
		}
		for _, key := range keys {
			changes = append(changes, &install{Change: subscriptions.Change{Install: &api.Install{Handle: key}, Programs: []*subscribe.Subscription{program}}})
		}
		return changes
	}
	for name, c := range map[string]struct {
		changes      []*install
		robots, want int
	}{
		"a small fleet":         {changesOf(protocol.TriggerChange, 1, 2, 3, 4), 10, 4},
		"a large fleet":         {changesOf(protocol.TriggerChange, 1, 2, 1, 3, 4), 200, 3},
		"one key always fits":   {changesOf(protocol.TriggerChange, 1, 1, 2), 5000, 2},
		"many of one key":       {changesOf(protocol.TriggerChange, slices.Repeat([]api.Handle{1}, 1000)...), 100, 100},
		"without initial tests": {changesOf(protocol.TriggerEvery, 1, 2, 3, 4), 5000, 4},
	} {
		if got := primedTogether(c.changes, c.robots); got != c.want {
			t.Errorf("%s: %d changes go together, want %d", name, got, c.want)
		}
	}
	selected = []string{"r0"}
	if got := primedTogether(changesOf(protocol.TriggerChange, 1, 2, 3, 4), 5000); got != 4 {
		t.Errorf("%d clients of one robot each go together, want 4", got)
	}
}
