//go:build unix

package failover

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

// TestPair has a pair lose its active side, killed, ended, switched over or frozen,
// while notifications flow: the program goes on at the other side, and its one
// sequence goes on without a gap, a double or a fault.
func TestPair(t *testing.T) {
	for _, witness := range []bool{true, false} {
		t.Run(fmt.Sprintf("witness %v", witness), func(t *testing.T) {
			rig.SimulatedAndReal(t, func(t *testing.T) {
				w := brokertest.NewTwins(t, witness)
				ctx, cancel := context.WithTimeout(context.Background(), 4*brokertest.Patience)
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
				brokertest.Subscribe(t, c, protocol.Subscription{ID: "a", Condition: "position.x > -1000"})
				h := &brokertest.Program{T: t, C: c}
				for _, way := range []string{"killed", "switched", "frozen", "ended", "killed", "frozen"} {
					if way == "frozen" && !witness && rig.Of(t).IsSimulated() {
						continue // a stalled network is a partition, which only a witness resolves
					}
					h.More(ctx, 20)
					i := w.AwaitSync()
					began, mend := time.Now(), w.Lose(way, i)
					if h.At(ctx, urls[1-i], 3*time.Second) {
						h.More(ctx, 1)
						t.Logf("%s: side %d goes on after %v", way, 1-i, time.Since(began).Round(time.Millisecond))
					} else if witness || rig.Of(t).IsSimulated() {
						t.Errorf("%s: side %d does not go on", way, 1-i)
					} else { // it stood still itself meanwhile, and does not know
						t.Logf("%s: side %d waits", way, 1-i)
					}
					mend()
				}
				h.More(ctx, 20)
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
		w := brokertest.NewTwins(t, true)
		ctx, cancel := context.WithTimeout(context.Background(), 4*brokertest.Patience)
		defer cancel()
		w.AwaitSync()
		urls := []string{"ws" + strings.TrimPrefix(w.Witness.URL, "http") + "/ws"}
		c, err := rig.Of(t).Connect(ctx, callboard.Config{Brokers: urls, Client: "c1", Choose: func(string, []callboard.Broker) []string { return urls }})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "a", Condition: "position.x > -1000"})
		h := &brokertest.Program{T: t, C: c}
		h.More(ctx, 20)
		for _, way := range []string{"killed", "frozen"} {
			mend := w.Lose(way, w.AwaitSync())
			h.More(ctx, 100)
			mend()
		}
	})
}
