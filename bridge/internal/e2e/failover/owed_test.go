//go:build unix

package bridge_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/bridge/internal/rig"
	callboard "callboard/clients/go"

	"github.com/gorilla/websocket"
)

const allDeployments = "restart pair store fleet"

// inDeployment runs a test in simulated time, unless its deployment needs a NATS server or
// begins with "real-".
func inDeployment(t *testing.T, deployment string, test func(t *testing.T)) {
	if deployment == "store" || deployment == "fleet" || strings.HasPrefix(deployment, "real-") {
		test(t)
		return
	}
	rig.Simulate(t, test)
}

func eachSuccession(t *testing.T, deployments string, test func(s *succession)) {
	t.Parallel()
	for name := range strings.FieldsSeq(deployments) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inDeployment(t, name, func(t *testing.T) {
				test(newSuccession(t, strings.TrimPrefix(name, "real-")))
			})
		})
	}
}

// A stream of commands is recorded once, and the successor stops the robot.
func TestOwedStopAfterKill(t *testing.T) {
	eachSuccession(t, allDeployments+" real-restart real-pair", func(s *succession) {
		c := s.connect(s.active)
		s.drive(c, 0.4, 600)
		const commands, batchHeader = 200, 16
		written, bytes, began := s.written(), s.metric("callboard_spool_bytes_total"), time.Now()
		stream := func() {
			for range commands {
				s.must(s.velocity(c, 0.5, 600))
			}
		}
		stream()
		now := s.written()
		grown := s.metric("callboard_spool_bytes_total") - bytes
		if s.written() == written+1 { // the robot's sensor is stored once, in the background
			written++
			bytes = s.metric("callboard_spool_bytes_total")
			began = time.Now()
			stream()
			now = s.written()
			grown = s.metric("callboard_spool_bytes_total") - bytes
		}
		if now != written {
			s.Errorf("%d commands moved the store from %v to %v", commands, written, now)
		}
		heartbeats := 5 + 10*time.Since(began).Seconds() // a pair writes a few empty batches in each
		if grown > 8*batchHeader*heartbeats {
			s.Errorf("%d commands wrote %v bytes", commands, grown)
		}
		s.awaitSpeed(0.5)
		s.active.Kill()
		s.next()
		s.awaitSpeed(0)
	})
}

func TestOwedStopOfCmdVel(t *testing.T) {
	eachSuccession(t, "pair", func(s *succession) {
		s.connect(s.active)
		ws, _, err := rig.Of(s).WebSocket().Dial("ws"+strings.TrimPrefix(s.active.URL, "http")+"/rosbridge", nil)
		s.must(err)
		defer ws.Close()
		s.must(ws.WriteMessage(websocket.TextMessage, []byte(`{"op":"publish","topic":"/r0/cmd_vel","msg":{"linear":{"x":0.5}}}`)))
		s.until("the velocity arrives", func() bool { return slices.Contains(s.robot.Speeds(), 0.5) })
		s.active.Kill()
		first := s.robot.Commands()[0]
		s.until("the successor stops the robot", func() bool { return s.awaitSpeed(0).From != first.From })
	})
}

// The suspended broker wakes up with an expired deadline and a command in its socket.
func TestOwedStopAfterSuspension(t *testing.T) {
	eachSuccession(t, "real-pair store fleet", func(s *succession) {
		c := s.connect(s.active)
		ws, _, err := rig.Of(s).WebSocket("callboard.v1").Dial("ws"+strings.TrimPrefix(s.active.URL, "http")+"/ws", nil)
		s.must(err)
		defer ws.Close()
		s.must(ws.WriteMessage(websocket.TextMessage, []byte(`{"op":"hello"}`)))
		_, _, err = ws.ReadMessage()
		s.must(err)
		first := s.drive(c, 0.5, 1.5)
		s.must(s.active.Signal(syscall.SIGSTOP))
		next := s.next()
		s.awaitSpeed(0)
		s.drive(s.connect(next), 0.2)
		s.must(ws.WriteMessage(websocket.TextMessage, []byte(`{"op":"command","id":"late","robot":"r0","name":"velocity","args":[0.9,0,0]}`)))
		s.until("the deadline has passed", func() bool { return time.Since(first.At).Seconds() > 1.5 })
		s.must(s.active.Signal(syscall.SIGCONT))
		s.until("the deposed broker disconnects", func() bool { return s.robot.HasLeft(first.From) })
		s.wantSpeeds(0.5, 0, 0.2)
	})
}

func TestOwedNothingForUntimedVelocity(t *testing.T) {
	eachSuccession(t, allDeployments, func(s *succession) {
		c := s.connect(s.active)
		s.drive(c, 0.5, 600)
		written := s.written()
		s.drive(c, 0.3)
		s.until("the owed stop is cleared", func() bool { return s.written() > written })
		s.active.Kill()
		s.drive(s.connect(s.next()), 0.2)
		s.wantSpeeds(0.5, 0.3, 0.2)
	})
}

// Without NATS there is no successor, so the broker must send the stop itself.
func TestOwedStopWithoutNATS(t *testing.T) {
	eachSuccession(t, "store fleet", func(s *succession) {
		c := s.connect(s.active)
		s.drive(c, 0.5, 1.5)
		s.nats[0].Kill()
		s.awaitSpeed(0)
		if s.claims == nil { // the store's process has stepped down
			return
		}
		if err := s.velocity(c, 0.9); err == nil || !strings.Contains(err.Error(), "unavailable") || !strings.Contains(err.Error(), "only sends stops") {
			s.Errorf("a velocity without a confirmed claim: %v", err)
		}
		_, err := c.Command(s.ctx, callboard.Command{Robot: "r0", Name: "stop"})
		s.must(err)
		s.must(s.nats[0].Start())
		s.until("motion is accepted again", func() bool { return s.velocity(c, 0.2, 600) == nil })
		s.awaitSpeed(0.2)
		s.wantSpeeds(0.5, 0, 0, 0.2)
	})
}

// Without a witness, a side that stalled steps down if the other is gone. No successor sends its stop.
func TestOwedStopWhenSideStepsDownInDoubt(t *testing.T) {
	eachSuccession(t, "real-unwitnessed", func(s *succession) {
		standby := s.next()
		s.drive(s.connect(s.active), 0.5, 1.5)
		s.must(standby.Signal(syscall.SIGSTOP))
		s.must(s.active.Signal(syscall.SIGSTOP))
		stalled := time.Now()
		standby.Kill()
		s.until("the stall has lasted five heartbeats", func() bool { return time.Since(stalled).Seconds() > 0.5 })
		s.must(s.active.Signal(syscall.SIGCONT))
		s.awaitSpeed(0)
		s.wantSpeeds(0.5, 0)
	})
}

func TestOwedStopWhenLastSideExits(t *testing.T) {
	eachSuccession(t, "pair", func(s *succession) {
		s.active.Kill()
		s.drive(s.connect(s.next()), 0.5, 600)
		s.next().Stop()
		s.awaitSpeed(0)
	})
}

// A store that may have lost its last records cannot rule out an owed stop.
func TestOwedStopAfterDataLoss(t *testing.T) {
	eachSuccession(t, "restart", func(s *succession) {
		c := s.connect(s.active)
		s.drive(c, 0.5, 600)
		written := s.written()
		s.drive(c, 0.3)
		s.until("the owed stop is cleared", func() bool { return s.written() > written })
		s.active.Stop()
		s.must(os.Remove(filepath.Join(s.active.DataDir(), "marker")))
		s.next()
		s.awaitSpeed(0)
	})
}

// BenchmarkOwedStop measures how late a stop reaches the robot: after its deadline, and
// after the successor of a killed broker opens the base. A standby has it open already,
// so its time counts from the kill. The target is 100 ms.
func BenchmarkOwedStop(b *testing.B) {
	for name := range strings.FieldsSeq(allDeployments) {
		b.Run(name, func(b *testing.B) {
			var deadline, takeover time.Duration
			for b.Loop() {
				s := newSuccession(b, name)
				c := s.connect(s.active)
				due := s.drive(c, 0.5, 0.2).At.Add(200 * time.Millisecond)
				deadline = max(deadline, s.awaitSpeed(0).At.Sub(due))
				s.drive(c, 0.5, 600)
				killed := time.Now()
				s.active.Kill()
				next := s.next()
				stopped := s.awaitSpeed(0).At
				takeover = max(takeover, min(stopped.Sub(killed), stopped.Sub(s.robot.OpenedAt())))
				c.Close()
				next.Kill()
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(deadline.Seconds()*1e3, "max-deadline-ms")
			b.ReportMetric(takeover.Seconds()*1e3, "max-takeover-ms")
		})
	}
}
