package overlay

import (
	"fmt"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/registry"
	"callboard/subscribe/protocol"
)

// depart lets robots come to b00, lose their laser and leave.
func (m *mesh) depart(count int, turn api.Turn) {
	for i := range count {
		name := fmt.Sprint("visitor", i)
		m.step("b00", &api.Advertise{Robot: name, Turn: turn})
		m.step("b00", &api.RobotState{Robot: name, State: protocol.RobotUp, Since: m.now})
		m.step("b00", &api.RobotState{Robot: name, Device: "laser:0", State: protocol.RobotAway, Since: m.now})
		m.step("b00", &api.Withdraw{Robot: name})
		m.settle()
	}
	m.period()
}

func (m *mesh) greet(edge api.BrokerID, conn api.Conn) {
	all := &api.Subscription{Subscription: protocol.Subscription{ID: "all", Condition: "true"}}
	m.step(edge, &api.Hello{Conn: conn, Client: fmt.Sprint(edge, "-", conn), Subscriptions: []*api.Subscription{all}})
	m.settle()
}

// programAllocations counts the allocations of all brokers for a program that comes and goes.
func (m *mesh) programAllocations(edge api.BrokerID) float64 {
	return testing.AllocsPerRun(5, func() {
		m.greet(edge, 2)
		m.step(edge, &api.Disconnected{Conn: 2, Closed: true, Goodbye: true})
		m.settle()
	})
}

// watchedMesh has the robot r0 at b00, and a lasting client at b01.
func watchedMesh(t *testing.T, mode api.Mode) *mesh {
	m := newMesh(t, 2, mode)
	m.populate(1, 0, 0)
	m.greet("b01", 1)
	m.period()
	return m
}

func TestRemovedRobotsCostANewProgramNothing(t *testing.T) {
	for _, mode := range []api.Mode{api.ModeOne, api.ModeEvery} {
		for _, edge := range []api.BrokerID{"b00", "b01"} {
			m := watchedMesh(t, mode)
			before := m.programAllocations(edge)
			m.depart(300, 0)
			if after := m.programAllocations(edge); after > before*1.1 {
				t.Errorf("mode %v, at %s: %v allocations have grown to %v", mode, edge, before, after)
			}
			m.greet(edge, 3)
			b := m.brokers[edge].edge
			if names := b.rosters["b00"].namesFor(b.conns[3].session); len(names) != 1 {
				t.Errorf("mode %v, at %s: a new session goes through %d names", mode, edge, len(names))
			}
		}
	}
}

func TestRostersForgetDepartedRobots(t *testing.T) {
	for _, mode := range []api.Mode{api.ModeOne, api.ModeEvery} {
		for _, turn := range []api.Turn{0, 1, PublishedTurn(1, 0)} {
			m := watchedMesh(t, mode)
			m.depart(100, turn)
			expectEntries := func(seconds, want int) {
				t.Helper()
				for range seconds {
					m.step("b01", &api.Subscribe{Conn: 1, Subscription: subscribeTo(0, "r0").Subscription}) // a sign of life
					m.period()
				}
				for id, b := range m.brokers {
					if got := len(b.edge.rosters["b00"].names); got != want {
						t.Errorf("mode %v, turn %d: the roster at %s has %d entries, want %d", mode, turn, id, got, want)
					}
					if f, ok := b.registry.(*registry.Flooded); ok && f.StateCount("b00") != want {
						t.Errorf("turn %d: the bulletin at %s has %d entries, want %d", turn, id, f.StateCount("b00"), want)
					}
				}
			}
			expectEntries(595, 201)
			expectEntries(160, 1)
			if stored := len(m.brokers["b01"].edge.rosters["b00"].kept.robots); stored != 1 {
				t.Errorf("mode %v, turn %d: the edge stores %d names", mode, turn, stored)
			}
		}
	}
}

// Forgetting sends the whole roster to every edge, so it must be rare.
func TestSteadyDeparturesAreForgottenInBatches(t *testing.T) {
	m := watchedMesh(t, api.ModeOne)
	source := m.brokers["b00"].source
	wholeVersions := map[uint64]bool{}
	for i := range 1200 {
		name := fmt.Sprint("visitor", i)
		m.step("b00", &api.Advertise{Robot: name})
		m.step("b00", &api.RobotState{Robot: name, State: protocol.RobotUp, Since: m.now})
		m.step("b00", &api.Withdraw{Robot: name})
		m.period()
		wholeVersions[source.ownWhole] = true
	}
	if len(wholeVersions) > 6 || len(source.own.names) > 752 {
		t.Errorf("%d whole rosters were sent, and %d entries are left", len(wholeVersions), len(source.own.names))
	}
}

// A session seems newer than a removal if the source's clock is behind.
func TestRobotIsAwayAfterItsReadingWhateverTheClocksSay(t *testing.T) {
	m := newMesh(t, 1, api.ModeOne)
	m.populate(1, 0, 0)
	b := m.brokers["b00"]
	b.Step(m.now, &api.Hello{Conn: 1, Client: "c", Subscriptions: []*api.Subscription{subscribeTo(0, "r0").Subscription}})
	var install *api.Install
	for _, out := range b.Outputs() {
		if found, ok := out.(*api.Install); ok {
			install = found
		}
	}
	hit := api.Hit{Handle: install.Handle, Set: install.Set, Names: []protocol.Matched{{ID: "s0"}}}
	b.Step(m.now, &api.Matched{Reading: &api.Reading{Robot: "r0", Interface: "laser"}, Hits: []api.Hit{hit}})
	b.Step(m.now, &api.Withdraw{Robot: "r0"})
	b.source.own.robots["r0"].Gone -= uint64(api.Second)
	b.source.own.lastRemoval -= uint64(api.Second)
	b.Step(m.now, &api.Installed{Handle: install.Handle, Set: install.Set, Robots: map[string]int{"s0": 1}})
	var told []string
	for _, out := range b.Outputs() {
		switch out := out.(type) {
		case *api.Notify:
			told = append(told, "reading")
		case *api.Send:
			if event, ok := out.Message.(*protocol.Robot); ok {
				told = append(told, event.State)
			}
		}
	}
	if fmt.Sprint(told) != "[reading away]" {
		t.Errorf("the client got %v", told)
	}
}
