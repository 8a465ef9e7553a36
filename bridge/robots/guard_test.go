package robots_test

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/robots"
	"callboard/bridge/robots/shadow"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

var oneBase = []server.DeviceInfo{{Interf: player.InterfacePosition2D, Driver: "p2os"}}

// logHook takes each line of a log.
type logHook func(line string)

func (h logHook) Write(line []byte) (int, error) {
	h(string(line))
	return len(line), nil
}

func runUntilCleanup(t *testing.T, run func(context.Context) error) {
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { _ = run(t.Context()) })
}

// A slow log must not open a gap between the limit of a blind latch and its hold.
func TestLatchHoldsBeforeItsLimitEnds(t *testing.T) {
	b := &base{has: oneBase}
	var r *robots.Robots
	refusal := make(chan error, 1)
	drive := func(line string) {
		if strings.Contains(line, "rule broken") {
			_, err := r.Command(t.Context(), protocol.Command{Robot: "r0", Name: "velocity", Args: []any{0.5}})
			refusal <- err
		}
	}
	events := &sink{events: make(chan robots.Event, 100)}
	r = newRobots(t, robots.Config{
		Sink: events, Servers: []robots.Server{{Address: "base", Dial: serve(t, b).Dial, Robot: "r0"}},
		Rules:  []config.Rule{{Name: "no-crash", When: "position.stall", Expect: "never"}, {Name: "latch", When: "position.stall", Latch: true}},
		Logger: slog.New(slog.NewTextHandler(logHook(drive), nil)),
	})
	runUntilCleanup(t, r.Run)
	events.is(t, "r0", protocol.RobotUp)
	b.pub.Publish(player.Addr{Interf: player.InterfacePosition2D}, iface.DataPosition2DState, float64(time.Now().UnixMicro())/1e6, &iface.Position2DData{Stall: 1})
	if err := <-refusal; err == nil || !strings.Contains(err.Error(), "latch") {
		t.Errorf("got %v, want the latch's refusal", err)
	}
}

func TestReloadEndsNoFault(t *testing.T) {
	for _, standby := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			b := &base{has: oneBase}
			servers := []robots.Server{{Address: "base", Dial: serve(t, b).Dial, Robot: "r0"}}
			c := robots.Config{Sink: noSink{}, Servers: servers, Shadow: standby, Rules: []config.Rule{stallLimit}}
			if standby {
				c.Recorder = shadow.NewRecorder()
				c.Post = func(string, []*subscribe.Matched, time.Time, *shadow.Piece) {}
			}
			r := newRobots(t, c)
			runUntilCleanup(t, r.Run)
			for step := range 100 {
				<-time.After(100 * time.Millisecond)
				frozenStamp := 1000 + float64(min(step, 30))/10
				b.pub.Publish(player.Addr{Interf: player.InterfacePosition2D}, iface.DataPosition2DState, frozenStamp, &iface.Position2DData{})
				if step == 60 {
					if err := r.Replace([]string{"r0"}, servers); err != nil {
						t.Fatal(err)
					}
				}
			}
			if state := r.List()[0].Rules[0]; len(*state.History) != 1 || state.Code != "stale" {
				t.Errorf("standby %t: got %q after %v, want a rule that stays blind", standby, state.Cause, *state.History)
			}
		})
	}
}
