package natsstore

import (
	"errors"
	"os"
	"testing"
)

// rewind runs do, and then restarts NATS without what was stored meanwhile.
func (s *site) rewind(t *testing.T, do func()) {
	server, backup := s.servers[0], t.TempDir()
	server.Kill()
	check(t, errors.Join(os.CopyFS(backup, os.DirFS(server.Dir)), server.Start()))
	do()
	server.Kill()
	check(t, errors.Join(os.RemoveAll(server.Dir), os.CopyFS(server.Dir, os.DirFS(backup)), server.Start()))
}

// A follower notices a loss although the stream has grown back to the same length.
func TestLossOfEqualLength(t *testing.T) {
	s := newSite(t)
	p, follower := s.process(t).takeOver(t), s.process(t)
	p.keep(t, "a")
	s.rewind(t, func() {
		p.keep(t, "b", "c")
		follower.again(t, func() error { return follower.catchUp(s.ctx, follower) })
	})
	next := s.process(t).takeOver(t)
	if next.keep(t, "d"); next.at.sequence != follower.at.sequence {
		t.Fatalf("the stream has %d messages; expected %d", next.at.sequence, follower.at.sequence)
	}
	if follower.takeOver(t).has(t, "a", "d"); !follower.w.Lost {
		t.Error("the loss is not reported")
	}
}

// A term that ends before its first batch has not restarted the sequences, so the next one must.
func TestLossOutlivesEmptyTerm(t *testing.T) {
	s := newSite(t)
	p, follower := s.process(t).takeOver(t), s.process(t)
	p.keep(t, "a")
	var w watch
	round := func() error { _, err := follower.round(s.ctx, follower, &w); return err }
	s.rewind(t, func() {
		p.keep(t, "b", "c")
		follower.again(t, round)
	})
	follower.again(t, round)
	p.takeOver(t)
	follower.again(t, round)
	if follower.takeOver(t).has(t, "a"); !follower.w.Lost {
		t.Error("the loss is not reported")
	}
}
