//go:build linux

package conformance

import (
	"os"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"callboard/player/systemtest"
	"callboard/sim/simdriver"
	"callboard/sim/simtest"
	"callboard/subscribe/protocol"
)

// awaitSubscriptions asks a broker until it has some subscriptions, or none.
func awaitSubscriptions(t *testing.T, broker string, some bool) {
	t.Helper()
	socket, _, err := websocket.DefaultDialer.Dial(broker, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("waiting for subscriptions to exist (%v): %v", some, err)
		}
	}
	check(socket.SetReadDeadline(time.Now().Add(patience)))
	check(socket.WriteJSON(object{"op": "hello"}))
	poll := time.NewTicker(20 * time.Millisecond)
	defer poll.Stop()
	for range poll.C {
		check(socket.WriteJSON(object{"op": "list", "id": "l", "what": "subscriptions"}))
		var answer struct {
			Op     string
			Result []any
		}
		for answer.Op != protocol.OpReply {
			check(socket.ReadJSON(&answer))
		}
		if (len(answer.Result) > 0) == some {
			return
		}
	}
}

func TestInterruptedProgramsUnsubscribe(t *testing.T) {
	systemtest.Require(t)
	for _, l := range libraries {
		t.Run(l.name, func(t *testing.T) {
			p := newPair(t, 0.4, [2]string{}, simtest.Serve(t, openFloor, "floor.world", simdriver.Config{Speed: 1}, "r0", "r1"), nil)
			broker := p.relays[0].url()
			t.Setenv("CALLBOARD_URL", broker)
			for _, args := range [][]string{{"manual"}, {"fleet", broker, "r*"}, {"near", broker, "r1"}, {"drive", broker, "r1"}, {"follow", "r0", "r1", broker}, {"avoid"}} {
				t.Run(args[0], func(t *testing.T) {
					var running *program
					if args[0] == "manual" {
						running = readme(t, l, broker)
					} else {
						running = runs(t, l, args[0], args[1:]...)
					}
					awaitSubscriptions(t, broker, true)
					if err := running.cmd.Process.Signal(os.Interrupt); err != nil {
						t.Fatal(err)
					}
					awaitSubscriptions(t, broker, false)
					exited := time.AfterFunc(patience, func() { _ = running.cmd.Process.Kill() })
					for range running.lines {
					}
					if !exited.Stop() {
						t.Error("it did not exit")
					}
				})
			}
		})
	}
}
