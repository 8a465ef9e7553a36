//go:build unix

package bridge_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"callboard/bridge/internal/rig"
	callboard "callboard/clients/go"
	"callboard/sim/simtest"
	"callboard/subscribe/protocol"
)

// newTwins starts a pair that reads a wandering robot.
func newTwins(t *testing.T, witness bool) *rig.Pair {
	t.Helper()
	return newTwinsWith(t, witness, simtest.Wander(rig.Of(t), 5, "r0")[0], "", "")
}

// newTwinsWith starts a pair that reads r0 at an address. It appends tables to the
// configurations of the sides and of the witness.
func newTwinsWith(t testing.TB, witness bool, robot, sideTables, witnessTables string) *rig.Pair {
	t.Helper()
	return rig.Of(t).Pair(rig.PairConfig{Text: sideTables + rig.PlayerTable(robot, "r0"), HasWitness: witness, WitnessText: witnessTables})
}

// TestPair has a pair lose its active side, killed, ended, switched over or frozen,
// while notifications flow: the program goes on at the other side, and its one
// sequence goes on without a gap, a double or a fault.
func TestPair(t *testing.T) {
	for _, witness := range []bool{true, false} {
		t.Run(fmt.Sprintf("witness %v", witness), func(t *testing.T) {
			rig.SimulatedAndReal(t, func(t *testing.T) {
				w := newTwins(t, witness)
				ctx, cancel := context.WithTimeout(context.Background(), 4*patience)
				defer cancel()
				w.AwaitSync()
				urls := []string{w.Sides[0].WebSocketURL(), w.Sides[1].WebSocketURL()}
				c, err := rig.Of(t).Connect(ctx, callboard.Config{
					Brokers: urls, Client: "c1", BackoffMax: 200 * time.Millisecond,
					Choose: func(current string, _ []callboard.Broker) []string { // not the witness, which is a broker of the network, too
						if current != "" {
							return []string{current}
						}
						return urls
					},
				})
				if err != nil {
					t.Fatal(err)
				}
				defer c.Close()
				subscribe(t, c, protocol.Subscription{ID: "a", Condition: "position.x > -1000"})
				h := &program{t: t, c: c}
				for _, way := range []string{"killed", "switched", "frozen", "ended", "killed", "frozen"} {
					if way == "frozen" && !witness && rig.Of(t).IsSimulated() {
						continue // a stalled network is a partition, which only a witness resolves
					}
					h.more(ctx, 20)
					i := w.AwaitSync()
					began, mend := time.Now(), w.Lose(way, i)
					if h.at(ctx, urls[1-i], 3*time.Second) {
						h.more(ctx, 1)
						t.Logf("%s: side %d goes on after %v", way, 1-i, time.Since(began).Round(time.Millisecond))
					} else if witness || rig.Of(t).IsSimulated() {
						t.Errorf("%s: side %d does not go on", way, 1-i)
					} else { // it stood still itself meanwhile, and does not know
						t.Logf("%s: side %d waits", way, 1-i)
					}
					mend()
				}
				h.more(ctx, 20)
				w.AwaitSync()
			})
		})
	}
}

// TestPairCommands: commands are the active's alone. The standby's gateway serves nobody, and an
// active that cannot know whether it still is holds commands back.
func TestPairCommands(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		robot := &rig.Robot{}
		w := r.Pair(rig.PairConfig{Text: r.Player(robot).Table("r0"), HasWitness: true})
		active := w.AwaitSync()
		w.Sides[active].AwaitRobots(1)
		before := w.Standing(active)
		c := r.Client(w.Sides[active])
		stop := func() error {
			ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
			defer cancel()
			_, err := c.Command(ctx, protocol.Command{Robot: "r0", Name: "stop"})
			return err
		}
		r.Must(stop())
		if !greets(t, w.Gateways[active]) || greets(t, w.Gateways[1-active]) {
			t.Error("want a greeting from the active side's gateway, and none from the standby's")
		}

		w.Witness.Cable.Stall()
		w.Sides[1-active].Cable.Stall()
		r.Until("the silence is noticed", func() bool { return !w.Standing(active).Heard })
		received := len(robot.Commands())
		if err := stop(); err == nil || len(robot.Commands()) > received {
			t.Errorf("a command without standby and witness: %v; the robot received %v", err, robot.Speeds())
		}
		if after := w.Standing(active); !after.Active || after.Term != before.Term || after.Stands != "both" {
			t.Errorf("the side changed from %+v to %+v", before, after)
		}
	})
}

// greets reports whether a server says something to who connects.
func greets(t *testing.T, address string) bool {
	conn, err := rig.Of(t).Dial(t.Context(), address)
	if err != nil {
		return false
	}
	defer conn.Close()
	_, err = conn.Read(make([]byte, 1))
	return err == nil
}

// TestPairAsNeighbour: a neighbour that dials the pair finds the side that is active, and
// the sequence of a program there goes on without a gap.
func TestPairAsNeighbour(t *testing.T) {
	rig.SimulatedAndReal(t, func(t *testing.T) {
		w := newTwins(t, true)
		ctx, cancel := context.WithTimeout(context.Background(), 4*patience)
		defer cancel()
		w.AwaitSync()
		urls := []string{"ws" + strings.TrimPrefix(w.Witness.URL, "http") + "/ws"}
		c, err := rig.Of(t).Connect(ctx, callboard.Config{Brokers: urls, Client: "c1", Choose: func(string, []callboard.Broker) []string { return urls }})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		subscribe(t, c, protocol.Subscription{ID: "a", Condition: "position.x > -1000"})
		h := &program{t: t, c: c}
		h.more(ctx, 20)
		for _, way := range []string{"killed", "frozen"} {
			mend := w.Lose(way, w.AwaitSync())
			h.more(ctx, 100)
			mend()
		}
	})
}

// program is what a program is told, which is checked.
type program struct {
	t      *testing.T
	c      *callboard.Client
	source string
	last   uint64
	newest float64
	url    string                        // of the broker that it hangs on
	told   int                           // of the robot
	each   func(*callboard.Notification) // nil: nothing more is checked
}

// more waits for so many notifications.
func (h *program) more(ctx context.Context, count int) {
	h.t.Helper()
	for count > 0 {
		if h.next(ctx) {
			count--
		}
	}
}

// at waits until the program hangs on a broker, for a time. It reports whether it
// does.
func (h *program) at(ctx context.Context, url string, within time.Duration) bool {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for h.url != url {
		select {
		case e, ok := <-h.c.Events():
			h.take(e, ok)
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// next takes the next event. It reports whether that is a notification.
func (h *program) next(ctx context.Context) bool {
	h.t.Helper()
	select {
	case e, ok := <-h.c.Events():
		return h.take(e, ok)
	case <-ctx.Done():
		h.t.Fatalf("after %d notifications, at %s, nothing comes any more", h.last, h.url)
		return false
	}
}

// take checks an event. It reports whether that is a notification.
func (h *program) take(e callboard.Event, ok bool) bool {
	h.t.Helper()
	if !ok {
		h.t.Fatalf("the client ended: %v", h.c.Err())
	}
	switch e := e.(type) {
	case *callboard.Notification:
		if h.source == "" {
			h.source = e.Source
		}
		if e.Source != h.source || e.Seq != h.last+1+e.Skipped {
			h.t.Fatalf("%s %d (skipped %d) after %s %d", e.Source, e.Seq, e.Skipped, h.source, h.last)
		}
		if s := e.Subscriptions[0].State; len(e.Subscriptions) == 1 && s != nil && !*s && e.Time <= h.newest {
			h.last = e.Seq // a state ends with the robot's session: it has the reading that it began with
			h.told++
			return false
		}
		if e.Time <= h.newest {
			h.t.Fatalf("the reading of %v after that of %v", e.Time, h.newest)
		}
		h.last, h.newest = e.Seq, e.Time
		if h.each != nil {
			h.each(e)
		}
		return true
	case *callboard.Attached:
		h.url = e.URL
	case *callboard.Robot: // the session with it begins anew
		h.told++
	case *callboard.Gap, *callboard.Fault, *callboard.Failure:
		h.t.Fatalf("unexpected %T %+v", e, e)
	}
	return false
}
