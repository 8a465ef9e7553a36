package bridge_test

import (
	"strings"
	"testing"

	"callboard/bridge/internal/rig"
	callboard "callboard/clients/go"

	"golang.org/x/sys/unix"
)

// limitFiles makes every write of a process to its files fail, as on a full disk, until
// free is called.
func (s *succession) limitFiles(p *rig.Broker) (free func()) {
	var old unix.Rlimit
	s.must(unix.Prlimit(p.Pid(), unix.RLIMIT_FSIZE, nil, &old))
	s.must(unix.Prlimit(p.Pid(), unix.RLIMIT_FSIZE, &unix.Rlimit{Max: old.Max}, nil))
	return func() { s.must(unix.Prlimit(p.Pid(), unix.RLIMIT_FSIZE, &old, nil)) }
}

func TestOwedStopOnFullDisk(t *testing.T) {
	eachSuccession(t, "real-restart real-pair", func(s *succession) {
		c := s.connect(s.active)
		for range 2 { // the first record of a device is synced, and later ones are not
			free := s.limitFiles(s.active)
			err := s.velocity(c, 0.9, 600)
			if err == nil || !strings.Contains(err.Error(), "data directory") || !strings.Contains(err.Error(), "file too large") {
				s.Fatalf("a timed velocity on a full disk: %v", err)
			}
			s.drive(c, 0.2)
			_, err = c.Command(s.ctx, callboard.Command{Robot: "r0", Name: "stop"})
			s.must(err)
			free()
			s.until("timed velocities work again", func() bool { return s.velocity(c, 0.5, 600) == nil })
			s.drive(c, 0.3)
		}
		s.wantSpeeds(0.2, 0, 0.5, 0.3, 0.2, 0, 0.5, 0.3)
	})
}

// A stream or a claim holds the record, so the local disk does not matter.
func TestOwedStopInNATSOnFullDisk(t *testing.T) {
	eachSuccession(t, "store fleet", func(s *succession) {
		c := s.connect(s.active)
		s.limitFiles(s.active)
		s.drive(c, 0.5, 600)
		s.active.Kill()
		s.next()
		s.awaitSpeed(0)
	})
}

func TestOwedStopFromBeforeFullDisk(t *testing.T) {
	eachSuccession(t, "real-restart", func(s *succession) {
		c := s.connect(s.active)
		s.drive(c, 0.4, 600)
		s.limitFiles(s.active)
		_, err := c.Command(s.ctx, callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5, 0, 0, 600}, Key: "stored"})
		s.must(err)
		s.until("a commit fails", func() bool { return s.metric("callboard_spool_failures_total") > 0 })
		s.awaitSpeed(0.5)
		s.active.Kill()
		s.next()
		s.awaitSpeed(0)
	})
}

// A power cut can lose the write-ahead log.
func TestFirstOwedStopIsCommitted(t *testing.T) {
	eachSuccession(t, "real-restart", func(s *succession) {
		s.drive(s.connect(s.active), 0.5, 600)
		s.active.Kill()
		s.must(unix.Truncate(s.active.DataDir()+"/tail-0", 0))
		s.must(unix.Truncate(s.active.DataDir()+"/tail-1", 0))
		s.next()
		s.awaitSpeed(0)
	})
}

func TestStoredHoldOnFullDisk(t *testing.T) {
	eachSuccession(t, "real-restart real-pair", func(s *succession) {
		c := s.connect(s.active)
		s.drive(c, 0.5)
		free := s.limitFiles(s.active)
		if result := s.order(c, "r0", "hold"); !strings.Contains(result, "file too large") {
			s.Errorf("the hold has the result %s", result)
		}
		s.awaitSpeed(0)
		s.wantHeld(c, "r0")
		free()
		s.awaitHoldStored()
		s.wantHeld(s.failOver(), "r0")
	})
}
