package failover

import (
	"strings"
	"testing"

	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"

	"golang.org/x/sys/unix"
)

func TestOwedStopOnFullDisk(t *testing.T) {
	brokertest.EachSuccession(t, "real-restart real-pair", func(s *brokertest.Succession) {
		c := s.Connect(s.Active)
		for range 2 { // the first record of a device is synced, and later ones are not
			free := s.LimitFiles(s.Active)
			err := s.Velocity(c, 0.9, 600)
			if err == nil || !strings.Contains(err.Error(), "data directory") || !strings.Contains(err.Error(), "file too large") {
				s.Fatalf("a timed velocity on a full disk: %v", err)
			}
			s.Drive(c, 0.2)
			_, err = c.Command(s.Ctx, callboard.Command{Robot: "r0", Name: "stop"})
			s.Must(err)
			free()
			s.Until("timed velocities work again", func() bool { return s.Velocity(c, 0.5, 600) == nil })
			s.Drive(c, 0.3)
		}
		s.WantSpeeds(0.2, 0, 0.5, 0.3, 0.2, 0, 0.5, 0.3)
	})
}

// A stream or a claim holds the record, so the local disk does not matter.
func TestOwedStopInNATSOnFullDisk(t *testing.T) {
	brokertest.EachSuccession(t, "store fleet", func(s *brokertest.Succession) {
		c := s.Connect(s.Active)
		s.LimitFiles(s.Active)
		s.Drive(c, 0.5, 600)
		s.Active.Kill()
		s.Next()
		s.AwaitSpeed(0)
	})
}

func TestOwedStopFromBeforeFullDisk(t *testing.T) {
	brokertest.EachSuccession(t, "real-restart", func(s *brokertest.Succession) {
		c := s.Connect(s.Active)
		s.Drive(c, 0.4, 600)
		s.LimitFiles(s.Active)
		_, err := c.Command(s.Ctx, callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5, 0, 0, 600}, Key: "stored"})
		s.Must(err)
		s.Until("a commit fails", func() bool { return s.Metric("callboard_spool_failures_total") > 0 })
		s.AwaitSpeed(0.5)
		s.Active.Kill()
		s.Next()
		s.AwaitSpeed(0)
	})
}

// A power cut can lose the write-ahead log.
func TestFirstOwedStopIsCommitted(t *testing.T) {
	brokertest.EachSuccession(t, "real-restart", func(s *brokertest.Succession) {
		s.Drive(s.Connect(s.Active), 0.5, 600)
		s.Active.Kill()
		s.Must(unix.Truncate(s.Active.DataDir()+"/tail-0", 0))
		s.Must(unix.Truncate(s.Active.DataDir()+"/tail-1", 0))
		s.Next()
		s.AwaitSpeed(0)
	})
}

func TestStoredHoldOnFullDisk(t *testing.T) {
	brokertest.EachSuccession(t, "real-restart real-pair", func(s *brokertest.Succession) {
		c := s.Connect(s.Active)
		s.Drive(c, 0.5)
		free := s.LimitFiles(s.Active)
		if result := s.Order(c, "r0", "hold"); !strings.Contains(result, "file too large") {
			s.Errorf("the hold has the result %s", result)
		}
		s.AwaitSpeed(0)
		s.WantHeld(c, "r0")
		free()
		s.AwaitHoldStored()
		s.WantHeld(s.FailOver(), "r0")
	})
}
