//go:build unix

package failover

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"

	"github.com/gorilla/websocket"
)

const allDeployments = "restart pair store fleet"

// A stream of commands is recorded once, and the successor stops the robot.
func TestOwedStopAfterKill(t *testing.T) {
	brokertest.EachSuccession(t, allDeployments+" real-restart real-pair", func(s *brokertest.Succession) {
		c := s.Connect(s.Active)
		s.Drive(c, 0.4, 600)
		const commands, batchHeader = 200, 16
		written, bytes, began := s.Written(), s.Metric("callboard_spool_bytes_total"), time.Now()
		stream := func() {
			for range commands {
				s.Must(s.Velocity(c, 0.5, 600))
			}
		}
		stream()
		now := s.Written()
		grown := s.Metric("callboard_spool_bytes_total") - bytes
		if s.Written() == written+1 { // the robot's sensor is stored once, in the background
			written++
			bytes = s.Metric("callboard_spool_bytes_total")
			began = time.Now()
			stream()
			now = s.Written()
			grown = s.Metric("callboard_spool_bytes_total") - bytes
		}
		if now != written {
			s.Errorf("%d commands moved the store from %v to %v", commands, written, now)
		}
		heartbeats := 5 + 10*time.Since(began).Seconds() // a pair writes a few empty batches in each
		if grown > 8*batchHeader*heartbeats {
			s.Errorf("%d commands wrote %v bytes", commands, grown)
		}
		s.AwaitSpeed(0.5)
		s.Active.Kill()
		s.Next()
		s.AwaitSpeed(0)
	})
}

func TestOwedStopOfCmdVel(t *testing.T) {
	brokertest.EachSuccession(t, "pair", func(s *brokertest.Succession) {
		s.Connect(s.Active)
		ws, _, err := rig.Of(s).WebSocket().Dial("ws"+strings.TrimPrefix(s.Active.URL, "http")+"/rosbridge", nil)
		s.Must(err)
		defer ws.Close()
		s.Must(ws.WriteMessage(websocket.TextMessage, []byte(`{"op":"publish","topic":"/r0/cmd_vel","msg":{"linear":{"x":0.5}}}`)))
		s.Until("the velocity arrives", func() bool { return slices.Contains(s.Robot.Speeds(), 0.5) })
		s.Active.Kill()
		first := s.Robot.Commands()[0]
		s.Until("the successor stops the robot", func() bool { return s.AwaitSpeed(0).From != first.From })
	})
}

// The suspended broker wakes up with an expired deadline and a command in its socket.
func TestOwedStopAfterSuspension(t *testing.T) {
	brokertest.EachSuccession(t, "real-pair store fleet", func(s *brokertest.Succession) {
		c := s.Connect(s.Active)
		ws, _, err := rig.Of(s).WebSocket("callboard.v1").Dial("ws"+strings.TrimPrefix(s.Active.URL, "http")+"/ws", nil)
		s.Must(err)
		defer ws.Close()
		s.Must(ws.WriteMessage(websocket.TextMessage, []byte(`{"op":"hello"}`)))
		_, _, err = ws.ReadMessage()
		s.Must(err)
		first := s.Drive(c, 0.5, 1.5)
		s.Must(s.Active.Signal(syscall.SIGSTOP))
		next := s.Next()
		s.AwaitSpeed(0)
		s.Drive(s.Connect(next), 0.2)
		s.Must(ws.WriteMessage(websocket.TextMessage, []byte(`{"op":"command","id":"late","robot":"r0","name":"velocity","args":[0.9,0,0]}`)))
		s.Until("the deadline has passed", func() bool { return time.Since(first.At).Seconds() > 1.5 })
		s.Must(s.Active.Signal(syscall.SIGCONT))
		s.Until("the deposed broker disconnects", func() bool { return s.Robot.HasLeft(first.From) })
		s.WantSpeeds(0.5, 0, 0.2)
	})
}

func TestOwedNothingForUnboundedVelocity(t *testing.T) {
	brokertest.EachSuccession(t, allDeployments, func(s *brokertest.Succession) {
		c := s.Connect(s.Active)
		s.Drive(c, 0.5, 600)
		written := s.Written()
		s.Drive(c, 0.3)
		s.Until("the owed stop is cleared", func() bool { return s.Written() > written })
		s.Active.Kill()
		s.Drive(s.Connect(s.Next()), 0.2)
		s.WantSpeeds(0.5, 0.3, 0.2)
	})
}

// Without NATS there is no successor, so the broker must send the stop itself.
func TestOwedStopWithoutNATS(t *testing.T) {
	brokertest.EachSuccession(t, "store fleet", func(s *brokertest.Succession) {
		c := s.Connect(s.Active)
		s.Drive(c, 0.5, 1.5)
		s.NATS[0].Kill()
		s.AwaitSpeed(0)
		if s.Claims == nil { // the store's process has stepped down
			return
		}
		if err := s.Velocity(c, 0.9); err == nil || !strings.Contains(err.Error(), "unavailable") || !strings.Contains(err.Error(), "only sends stops") {
			s.Errorf("a velocity without a confirmed claim: %v", err)
		}
		_, err := c.Command(s.Ctx, callboard.Command{Robot: "r0", Name: "stop"})
		s.Must(err)
		s.Must(s.NATS[0].Start())
		s.Until("motion is accepted again", func() bool { return s.Velocity(c, 0.2, 600) == nil })
		s.AwaitSpeed(0.2)
		s.WantSpeeds(0.5, 0, 0, 0.2)
	})
}

// Without a witness, a side that stalled steps down if the other is gone. No successor sends its stop.
func TestOwedStopWhenSideStepsDownInDoubt(t *testing.T) {
	brokertest.EachSuccession(t, "real-unwitnessed", func(s *brokertest.Succession) {
		standby := s.Next()
		s.Drive(s.Connect(s.Active), 0.5, 1.5)
		s.Must(standby.Signal(syscall.SIGSTOP))
		s.Must(s.Active.Signal(syscall.SIGSTOP))
		stalled := time.Now()
		standby.Kill()
		s.Until("the stall has lasted five heartbeats", func() bool { return time.Since(stalled).Seconds() > 0.5 })
		s.Must(s.Active.Signal(syscall.SIGCONT))
		s.AwaitSpeed(0)
		s.WantSpeeds(0.5, 0)
	})
}

func TestOwedStopWhenLastSideExits(t *testing.T) {
	brokertest.EachSuccession(t, "pair", func(s *brokertest.Succession) {
		s.Active.Kill()
		s.Drive(s.Connect(s.Next()), 0.5, 600)
		s.Next().Stop()
		s.AwaitSpeed(0)
	})
}

// A store that may have lost its last records cannot rule out an owed stop.
func TestOwedStopAfterDataLoss(t *testing.T) {
	brokertest.EachSuccession(t, "restart", func(s *brokertest.Succession) {
		c := s.Connect(s.Active)
		s.Drive(c, 0.5, 600)
		written := s.Written()
		s.Drive(c, 0.3)
		s.Until("the owed stop is cleared", func() bool { return s.Written() > written })
		s.Active.Stop()
		s.Must(os.Remove(filepath.Join(s.Active.DataDir(), "marker")))
		s.Next()
		s.AwaitSpeed(0)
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
				s := brokertest.NewSuccession(b, name)
				c := s.Connect(s.Active)
				due := s.Drive(c, 0.5, 0.2).At.Add(200 * time.Millisecond)
				deadline = max(deadline, s.AwaitSpeed(0).At.Sub(due))
				s.Drive(c, 0.5, 600)
				killed := time.Now()
				s.Active.Kill()
				next := s.Next()
				stopped := s.AwaitSpeed(0).At
				takeover = max(takeover, min(stopped.Sub(killed), stopped.Sub(s.Robot.OpenedAt())))
				c.Close()
				next.Kill()
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(deadline.Seconds()*1e3, "max-deadline-ms")
			b.ReportMetric(takeover.Seconds()*1e3, "max-takeover-ms")
		})
	}
}
