package overlay

import (
	"fmt"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
)

// TestStatesAfterAKill: what a key was given as true is known from what is
// stored, acknowledged or not. A broker that begins gives that it is false, once,
// since no robot is up; also after an update, but not of a subscription that has ended.
func TestStatesAfterAKill(t *testing.T) {
	var records []api.Record
	var b *Broker
	now := api.Instant(10 * api.Second)
	var told []string
	var step func(in api.Input)
	step = func(in api.Input) {
		now += 1000
		b.Step(now, in)
		var answers []api.Input
		records = append(records, copyRecords(b.Records())...)
		for _, out := range b.Outputs() {
			switch o := out.(type) {
			case *api.Install:
				answers = append(answers, &api.Installed{Handle: o.Handle, Set: o.Set})
			case *api.Notify:
				for _, n := range o.Subscriptions {
					told = append(told, fmt.Sprintf("#%d %s of %s=%v", o.Seq, n.ID, o.Reading.Robot, *n.State))
				}
			}
		}
		for _, answer := range answers {
			step(answer)
		}
	}
	begin := func() {
		b = newBroker(t, api.Config{ID: "b1"})
		now += api.Instant(api.Second)
		b.Step(now, &api.Restore{Records: copyRecords(records)})
		step(&api.Start{})
		for _, robot := range []string{"r1", "r2"} {
			step(&api.Advertise{Robot: robot})
			step(&api.RobotState{Robot: robot, State: protocol.RobotUp, Since: now})
		}
	}
	change := func(id, condition string) *api.Subscription {
		return &api.Subscription{Subscription: protocol.Subscription{ID: id, Condition: condition, Trigger: protocol.TriggerChange}}
	}
	state := func(robot string, seq float64, is bool, ids ...string) {
		e := b.source.entries[1]
		hit := api.Hit{Handle: e.handle, Set: e.set}
		for _, id := range ids {
			hit.Names = append(hit.Names, protocol.Matched{ID: id, State: &is})
		}
		step(&api.Matched{Reading: &api.Reading{Robot: robot, Interface: "laser", Time: seq, JSON: []byte("{}")}, Hits: []api.Hit{hit}})
	}
	begin()
	step(&api.Hello{Conn: 1, Client: "c", Subscriptions: []*api.Subscription{change("a", "x"), change("b", "x"), change("c", "x")}})
	session, word := b.edge.order[0].birth.String(), b.edge.order[0].local.word
	state("r1", 1, true, "a", "b", "c")
	state("r2", 2, true, "a")
	state("r2", 3, false, "a")
	step(&api.Ack{Conn: 1, Source: word, Num: 3})
	step(&api.Unsubscribe{Conn: 1, ID: "b"})
	step(&api.Update{Conn: 1, Subscription: change("c", "y")})
	told = nil
	for range 2 { // the second time nothing is true any more
		begin()
	}
	step(&api.Hello{Conn: 2, Client: "c", Session: session, Num: map[string]uint64{word: 3}, Subscriptions: []*api.Subscription{change("a", "x"), change("c", "y")}})
	if want := []string{"#4 a of r1=false", "#4 c of r1=false"}; !cmp.Equal(told, want) {
		t.Errorf("told %q, expected %q", told, want)
	}
}
