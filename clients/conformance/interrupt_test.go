//go:build linux

package conformance

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	callboard "callboard/clients/go"
	"callboard/internal/testing/systemtest"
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

// awaitRobot waits until a broker accepts a stop for a robot. The registry may learn of a new neighbour's robots only at the next heartbeat.
func awaitRobot(t *testing.T, broker, robot string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	client, err := callboard.Dial(ctx, callboard.Config{Brokers: []string{broker}, Anonymous: true})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	poll := time.NewTicker(20 * time.Millisecond)
	defer poll.Stop()
	var refusal error
	for range poll.C {
		_, err := client.Command(ctx, callboard.Command{Robot: robot, Name: "stop"})
		if err == nil {
			return
		}
		if ctx.Err() != nil {
			t.Fatalf("waiting for %s: %v; the last refusal was: %v", robot, err, refusal)
		}
		refusal = err
	}
}

func TestInterruptedProgramsUnsubscribe(t *testing.T) {
	systemtest.Require(t)
	for _, l := range libraries {
		t.Run(l.name, func(t *testing.T) {
			p := newPair(t, 0.4, [2]string{}, simtest.Serve(t, openFloor, "floor.world", simdriver.Config{Speed: 1}, "r0", "r1"), nil)
			broker := p.relays[0].url()
			awaitRobot(t, broker, "r0")
			awaitRobot(t, broker, "r1")
			t.Setenv("CALLBOARD_URL", broker)
			for _, args := range [][]string{{"manual"}, {"fleet", broker, "r*"}, {"near", broker, "r1"}, {"drive", broker, "r1"}, {"follow", "r0", "r1", broker}, {"avoid"}} {
				t.Run(args[0], func(t *testing.T) {
					var running *program
					if args[0] == "manual" {
						running = begin(t, manualCommand(t, l, "laser.front < 0.5", strings.NewReplacer()))
					} else {
						running = runs(t, l, args[0], args[1:]...)
					}
					if args[0] == "drive" { // it subscribes only during an order
						running.says("serves r1/drive")
					} else {
						awaitSubscriptions(t, broker, true)
					}
					running.interruptQuietly()
					awaitSubscriptions(t, broker, false)
				})
			}
		})
	}
}
