package overlay

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// memoryForTen has room for the states of ten subscriptions to 100 robots.
const memoryForTen = 10 * 100 * stateMemory * stateShare

// startWithRobots returns a broker that has restored some records, and has counted its 100 robots.
func startWithRobots(t *testing.T, memory int64, records []api.Record) *Broker {
	b := newBroker(t, api.Config{ID: "b1", Memory: memory})
	b.Step(1, &api.Restore{Records: records})
	b.Step(1, &api.Start{})
	for i := range 100 {
		b.Step(1, &api.Advertise{Robot: fmt.Sprint("r", i)})
	}
	b.Step(b.Deadline()+api.Instant(b.cfg.Heartbeat), &api.Tick{})
	return b
}

func changeSubscriptions(count int) (all []*api.Subscription) {
	for i := range count {
		all = append(all, changeSubscription(fmt.Sprint("s", i)))
	}
	return all
}

// expectRefusals takes a step, and checks which subscriptions it refuses for lack of memory.
func expectRefusals(t *testing.T, b *Broker, in api.Input, want ...string) {
	t.Helper()
	b.Step(b.now, in)
	var got []string
	for _, refusal := range said(b) {
		if refusal.Code != protocol.Overloaded || !strings.Contains(refusal.Message, "limits.memory") {
			t.Errorf("%T: unexpected error %v", in, refusal)
		}
		got = append(got, refusal.ID)
	}
	if !slices.Equal(got, want) {
		t.Errorf("%T: refused %q, expected %q", in, got, want)
	}
	check(t, b)
}

func TestStatesCountAsMemory(t *testing.T) {
	b := startWithRobots(t, memoryForTen, nil)
	expectRefusals(t, b, &api.Hello{Conn: 1, Client: "absent", Subscriptions: changeSubscriptions(8)})
	expectRefusals(t, b, &api.Disconnected{Conn: 1})
	expectRefusals(t, b, &api.Hello{Conn: 2, Client: "present", Subscriptions: changeSubscriptions(4)}, "s2", "s3")
	expectRefusals(t, b, &api.Subscribe{Conn: 2, Subscription: changeSubscription("more")}, "more")
	if memory := b.Stats().Memory; memory < memoryForTen/stateShare {
		t.Errorf("1,000 states count as %d bytes", memory)
	}
	changed := changeSubscription("s0")
	changed.Condition = "laser.min < 2"
	expectRefusals(t, b, &api.Update{Conn: 2, Subscription: changed})
	expectRefusals(t, b, &api.Unsubscribe{Conn: 2, ID: "s1"})
	expectRefusals(t, b, &api.Subscribe{Conn: 2, Subscription: changeSubscription("more")})
	expectRefusals(t, b, &api.Disconnected{Conn: 2, Goodbye: true})
	if b.usage.states != 800 {
		t.Errorf("%d states are counted, expected the absent client's 800", b.usage.states)
	}
}

func TestStoredStatesAboveTheLimitOpen(t *testing.T) {
	stored := changeSubscriptions(50)
	first := startWithRobots(t, 10*memoryForTen, nil)
	first.Step(first.now, &api.Hello{Conn: 1, Client: "absent", Subscriptions: stored})
	session := first.edge.sessions["absent"].birth.String()

	b := startWithRobots(t, memoryForTen, slices.Clone(first.Records()))
	if memory := b.Stats().Memory; memory <= memoryForTen {
		t.Fatalf("the stored states count as %d bytes, expected more than the limit", memory)
	}
	if limit, isOver := b.over(0); isOver {
		t.Errorf("the stored states leave no room for notifications: %v", limit)
	}
	every := changeSubscription("every")
	every.Trigger = protocol.TriggerEvery
	expectRefusals(t, b, &api.Hello{Conn: 1, Client: "new", Subscriptions: append(changeSubscriptions(1), every)}, "s0")
	expectRefusals(t, b, &api.Hello{Conn: 2, Client: "absent", Session: session, Subscriptions: stored})
	expectRefusals(t, b, &api.Disconnected{Conn: 2})
	expectRefusals(t, b, &api.Hello{Conn: 3, Client: "absent", Session: session, Subscriptions: changeSubscriptions(51)}, "s50")
}

func TestResumedSessionKeepsItsStatesAtAFullEdge(t *testing.T) {
	accepted := changeSubscriptions(5)
	for _, origin := range []api.BrokerID{"b1", "b2"} { // b1 has lost its store
		first := newBroker(t, api.Config{ID: origin})
		first.Step(1, &api.Start{})
		first.Step(1, &api.Hello{Conn: 1, Client: "c", Subscriptions: accepted})

		b := startWithRobots(t, memoryForTen, nil)
		expectRefusals(t, b, &api.Hello{Conn: 1, Client: "large", Subscriptions: changeSubscriptions(10)})
		expectRefusals(t, b, &api.Hello{Conn: 2, Client: "c", Session: first.edge.sessions["c"].birth.String(), Subscriptions: accepted})
		expectRefusals(t, b, &api.Subscribe{Conn: 2, Subscription: changeSubscription("more")}, "more")
	}
}

func TestStoredStatesCountBeforeTheFirstHeartbeat(t *testing.T) {
	first := startWithRobots(t, memoryForTen, nil)
	first.Step(first.now, &api.Hello{Conn: 1, Client: "absent", Subscriptions: changeSubscriptions(10)})
	for _, in := range []api.Input{
		&api.Hello{Conn: 2, Client: "new", Subscriptions: changeSubscriptions(1)},
		&api.Subscribe{Conn: 1, Subscription: changeSubscription("s0")},
	} {
		b := restartSite(t, first.Records(), &api.Start{}).Broker
		b.cfg.Memory = memoryForTen
		expectRefusals(t, b, &api.Hello{Conn: 1, Client: "early"})
		for i := range 100 {
			b.Step(b.now, &api.Advertise{Robot: fmt.Sprint("r", i)})
		}
		expectRefusals(t, b, in, "s0")
	}
}

// selectingEach returns change subscriptions, whose selectors are a format filled with 0, 1, and so on.
func selectingEach(format string, count int) []*api.Subscription {
	all := changeSubscriptions(count)
	for i, subscription := range all {
		subscription.Robots = []string{fmt.Sprintf(format, i)}
	}
	return all
}

func TestEachSessionHasAFewStates(t *testing.T) {
	b := startWithRobots(t, memoryForTen, nil)
	expectRefusals(t, b, &api.Hello{Conn: 1, Client: "large", Subscriptions: changeSubscriptions(10)})
	small := selectingEach("r%d", 5)
	expectRefusals(t, b, &api.Hello{Conn: 2, Client: "listing", Subscriptions: small}, "s4")
	expectRefusals(t, b, &api.Hello{Conn: 3, Client: "subscribing"})
	for _, subscription := range small[:4] {
		expectRefusals(t, b, &api.Subscribe{Conn: 3, Subscription: subscription})
	}
	expectRefusals(t, b, &api.Subscribe{Conn: 3, Subscription: small[4]}, "s4")
}

func BenchmarkHelloWithManyPatterns(b *testing.B) {
	patterns := selectingEach("r%d?", 10_000)
	b.ReportAllocs()
	for b.Loop() {
		broker := newBroker(b, api.Config{ID: "b1"})
		broker.Step(1, &api.Start{})
		for i := range 1000 {
			broker.Step(1, &api.Advertise{Robot: fmt.Sprint("r", i)})
		}
		broker.Step(2, &api.Hello{Conn: 1, Client: "c", Subscriptions: patterns})
		if got := len(broker.edge.sessions["c"].subs); got != len(patterns) {
			b.Fatalf("%d subscriptions were accepted", got)
		}
	}
}

func TestStatesOfOtherEdgesCountAtTheSource(t *testing.T) {
	c := newCrowdedSite(t, "b01", 10, 3)
	for _, id := range []api.BrokerID{"b00", "b01"} {
		if states := c.brokers[id].usage.states; states != 30 {
			t.Errorf("%s counts %d states, expected 30", id, states)
		}
	}
}
