package store

import (
	"errors"
	"fmt"
	"os"
	"time"
)

const (
	recoveryTime = 5 * time.Second // without a failed write, before an outage can end
	reviewPeriod = time.Second     // of an idle store during an outage
	probeBytes   = 1 << 20         // that must fit on the disk for an outage to end
)

// outage is the time from a failed write until the disk has room again. A successful commit
// does not end it: on a full disk, some writes fit into the space of an emptied tail.
type outage struct {
	cause    error // its first failure; nil: there is no outage
	failedAt time.Time
}

// Outage returns why the store cannot write, from its first failure until it has recovered.
func (s *Store) Outage() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.outage.cause
}

// noteFailure begins or prolongs an outage. It requires s.mu.
func (s *Store) noteFailure(err error) {
	s.stats.Failures++
	s.outage.failedAt = time.Now()
	if s.outage.cause != nil {
		return
	}
	s.outage.cause = err
	s.cfg.Logger.Error("the store cannot write; delivery continues", "directory", s.cfg.Dir, "error", err)
	s.wakeUp() // for reviewOutage
}

// reviewOutage ends an outage that is over. It returns when to call it again, or nil without an outage.
func (s *Store) reviewOutage() <-chan time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.outage.cause == nil {
		return nil
	}
	if !s.mayHaveRecovered() {
		return time.After(reviewPeriod)
	}
	s.mu.Unlock() // Append waits for no disk
	err := s.probeDisk()
	s.mu.Lock()
	if err != nil {
		s.noteFailure(fmt.Errorf("spool: %w", err))
	}
	if s.mayHaveRecovered() {
		s.outage = outage{}
		s.cfg.Logger.Info("the store can write again", "directory", s.cfg.Dir)
	}
	return time.After(reviewPeriod)
}

func (s *Store) mayHaveRecovered() bool {
	return s.err == nil && time.Since(s.outage.failedAt) >= recoveryTime
}

// probeDisk writes and removes a file. An idle store has no other evidence of free space.
func (s *Store) probeDisk() error {
	path := s.path("probe")
	err := os.WriteFile(path, make([]byte, probeBytes), 0o600)
	return errors.Join(err, os.RemoveAll(path))
}
