package overlay

import (
	"fmt"
	"slices"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// restartedSite is a broker of 100 robots that has restarted. Each of its absent clients has one rising
// subscription, and 100 change subscriptions.
type restartedSite struct {
	*Broker
	installed map[api.Handle]int // subscriptions
}

func siteSubscriptions() []*api.Subscription {
	alarm := changeSubscription("alarm")
	alarm.Trigger = protocol.TriggerRising
	return append(changeSubscriptions(100), alarm)
}

func storeOfAbsentClients(tb testing.TB, clients int) []api.Record {
	return storeWith(tb, clients, siteSubscriptions())
}

func storeWith(tb testing.TB, clients int, subscriptions []*api.Subscription) []api.Record {
	b := newBroker(tb, api.Config{ID: "b1"})
	b.Step(1, &api.Start{})
	for i := range 100 {
		b.Step(1, &api.Advertise{Robot: fmt.Sprint("r", i)})
	}
	for i := range clients {
		b.Step(2, &api.Hello{Conn: api.Conn(i + 1), Client: fmt.Sprint("c", i), Subscriptions: subscriptions})
	}
	return slices.Clone(b.Records())
}

func restartSite(tb testing.TB, records []api.Record, start *api.Start) *restartedSite {
	site := &restartedSite{Broker: newBroker(tb, api.Config{ID: "b1"}), installed: map[api.Handle]int{}}
	site.Step(10, &api.Restore{Records: records})
	site.take(10, start)
	return site
}

func (s *restartedSite) take(now api.Instant, in api.Input) {
	s.Step(now, in)
	s.noteInstalls()
}

func (s *restartedSite) noteInstalls() {
	for _, out := range s.Outputs() {
		if install, ok := out.(*api.Install); ok {
			s.installed[install.Handle] += len(install.Put)
		}
	}
}

func (s *restartedSite) completeSets() (count int) {
	for _, subscriptions := range s.installed {
		if subscriptions == 101 {
			count++
		}
	}
	return count
}

func (s *restartedSite) bringUp(robot string) {
	s.take(s.now, &api.Advertise{Robot: robot})
	s.take(s.now, &api.RobotState{Robot: robot, State: protocol.RobotUp, Since: s.now})
}

func TestRestartDefersStatesOfAbsentClients(t *testing.T) {
	const clients, atOnce = 12, 5
	site := restartSite(t, storeOfAbsentClients(t, clients), &api.Start{})
	if got := site.completeSets(); got != atOnce {
		t.Fatalf("%d sets were installed at the start, expected %d", got, atOnce)
	}
	site.bringUp("r0")
	for handle, e := range site.source.entries {
		hasGap := !e.buf.Empty() && e.buf.Items[e.buf.Head].Gap()
		if hasGap != (site.installed[handle] == 1) || site.installed[handle] == 0 {
			t.Errorf("%s has %d subscriptions installed, and a gap: %v", e.key.Client, site.installed[handle], hasGap)
		}
	}

	last := site.edge.sessions["c11"]
	site.take(11, &api.Hello{Conn: 1, Client: "c11", Session: last.birth.String(), Subscriptions: siteSubscriptions()})
	if got := site.installed[last.local.handle]; got != 101 {
		t.Errorf("a client that returns has %d subscriptions installed, expected 101", got)
	}
	site.take(12, &api.Hello{Conn: 2, Client: "c10"}) // its old session ends

	for site.now < 3*api.Instant(api.Second) {
		before := site.completeSets()
		site.take(site.Deadline(), &api.Tick{})
		if added := site.completeSets() - before; added > 1 {
			t.Errorf("one step installed %d sets", added)
		}
		check(t, site.Broker)
	}
	if got := site.completeSets(); got != clients-1 {
		t.Errorf("%d sets are installed after 3 s, expected %d", got, clients-1)
	}
}

func TestClientThatMovesIsNotDeferred(t *testing.T) {
	site := restartSite(t, storeOfAbsentClients(t, 12), &api.Start{})
	moved := site.edge.sessions["c11"].local
	site.begin()
	site.edge.release(moved)
	site.noteInstalls()
	if got := site.installed[moved.handle]; got != 101 {
		t.Errorf("a client at another edge has %d subscriptions installed, expected 101", got)
	}
}

func TestTakeoverDefersNothing(t *testing.T) {
	site := restartSite(t, storeOfAbsentClients(t, 12), &api.Start{Robots: []string{"r0"}})
	if got := site.completeSets(); got != 12 {
		t.Errorf("%d sets were installed at the start, expected 12", got)
	}
}

func TestPatternsCountOnlyTheirRobots(t *testing.T) {
	site := restartSite(t, storeWith(t, 1, selectingEach("r%d?", 1000)), &api.Start{})
	if got := site.installed[site.edge.sessions["c0"].local.handle]; got != 1000 {
		t.Errorf("%d subscriptions were installed at the start, expected 1000", got)
	}
}

func TestOnlyKeysThatMissReadingsGetAGap(t *testing.T) {
	site := restartSite(t, storeOfAbsentClients(t, 8), &api.Start{})
	for i, client := range []string{"c6", "c7"} {
		session := site.edge.sessions[client].birth.String()
		site.take(11, &api.Hello{Conn: api.Conn(i + 1), Client: client, Session: session, Subscriptions: siteSubscriptions()})
	}
	entryOf := func(client string) *entry { return site.source.entries[site.edge.sessions[client].local.handle] }
	for confirmed := entryOf("c7"); confirmed.answered < confirmed.asked; {
		site.take(12, &api.Installed{Handle: confirmed.handle, Set: confirmed.set})
	}
	if given := site.Stats().Given; given != 0 {
		t.Errorf("%d gaps were given before a robot was up", given)
	}
	site.bringUp("r0")
	site.bringUp("r1")
	// c0 was not deferred, c5 still is, and the install of c6 is in flight.
	for client, want := range map[string]uint64{"c0": 0, "c5": 1, "c6": 1, "c7": 0} {
		if got := entryOf(client).buf.Last; got != want {
			t.Errorf("%s has %d gaps, expected %d", client, got, want)
		}
	}
	check(t, site.Broker)
}
