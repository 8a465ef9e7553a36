package rules

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
)

func TestHoldsOnPatternsSendOnlyChanges(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		brokers := r.Row(r.Player(&rig.Robot{}).Table("r0"), "")
		a, b := brokers[0].Cable, brokers[1].Cable
		a.SetPath(b, memnet.Path{})
		time.Sleep(3 * time.Second)
		client := r.Client(brokers[1])
		holdAndRelease := func(i int) int {
			before := a.BytesTo(b) + b.BytesTo(a)
			pattern := fmt.Sprintf("r[0%c]", '\u0100'+i)
			_, err := client.Hold(t.Context(), pattern)
			r.Must(err)
			_, err = client.Release(t.Context(), pattern)
			r.Must(err)
			time.Sleep(time.Second)
			return int(a.BytesTo(b) + b.BytesTo(a) - before)
		}
		first := holdAndRelease(0)
		for i := 1; i < 40; i++ {
			bytes := holdAndRelease(i)
			if bytes > first*3/2 {
				t.Fatalf("the first hold and release took %d bytes, and number %d took %d", first, i, bytes)
			}
		}
	})
}

// The operator's broker is dead when the robot's broker returns, so only the one between them can tell it.
func TestBrokerLearnsTheHoldsThatItMissed(t *testing.T) {
	for _, fault := range []string{"killed", "store lost", "stalled"} {
		simulateStop(t, fault, func(t *testing.T) {
			r := rig.Of(t)
			robot := &rig.Robot{}
			brokers := r.Row(r.Player(robot).Table("r0"), "", r.Player(&rig.Robot{}).Table("r1"))
			time.Sleep(3 * time.Second)
			operator := r.Client(brokers[2])
			_, err := operator.LockOut(t.Context(), "r*", "wheel")
			r.Must(err)
			time.Sleep(time.Second)
			if fault == "stalled" {
				brokers[0].Cable.Stall()
			} else {
				brokers[0].Kill()
			}
			_, _ = operator.LockOut(t.Context(), "*", "battery") // it reports the unreachable broker
			brokers[2].Kill()
			switch fault {
			case "stalled":
				brokers[0].Cable.Resume()
			case "store lost":
				r.Must(os.RemoveAll(brokers[0].DataDir()))
				fallthrough
			default:
				brokers[0].Start()
			}
			time.Sleep(5 * time.Second)
			refusal := fmt.Sprint(rig.Drive(r.Client(brokers[0]), "r0", 0.5, time.Second))
			if robot.HasMoved() || !strings.Contains(refusal, "wheel") || !strings.Contains(refusal, "battery") {
				t.Errorf("the refusal is %s", refusal)
			}
		})
	}
}
