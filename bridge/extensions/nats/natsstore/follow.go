package natsstore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/overlay/api"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// followEach is how often a follower reads the stream and the lease.
const followEach = 100 * time.Millisecond

// Follower is a broker that has not begun, and is kept warm.
type Follower interface {
	// Replace has it forget all, and restore records.
	Replace(records []api.Record) error
	// Restore has it restore the next batch.
	Restore(records []api.Record)
	// Held says that another process has just shown itself to be the broker.
	Held()
}

// Follow hands the stream to f until this process is the broker (E4): the lease is
// free, is its own, or its holder has been silent for its length. f then has all that
// was ever kept. NATS out of reach is waited for. An error is ctx's, is ErrDiverged, or says what is
// wrong with the configuration.
func (s *Stream) Follow(ctx context.Context, f Follower) (*Term, error) {
	defer func() { s.follower = nil }()
	ticks := time.NewTicker(followEach)
	defer ticks.Stop()
	for w := (watch{}); ; {
		if err := s.ensureConnection(ctx); err != nil {
			return nil, err
		}
		term, err := s.round(ctx, f, &w)
		if errors.Is(err, ErrDiverged) {
			for errors.Unwrap(err) != ErrDiverged { // the position in the stream is irrelevant
				err = errors.Unwrap(err)
			}
			return nil, err
		}
		if ctx.Err() == nil && !natsconn.IsConflict(err) { // a conflict: another was quicker
			s.trouble(err)
		}
		if term != nil {
			return term, nil
		}
		if errors.Is(err, jetstream.ErrStreamNotFound) || errors.Is(err, nats.ErrNoResponders) {
			s.opened = false
		}
		select {
		case <-ticks.C:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// watch is what a follower has seen of the holder.
type watch struct {
	begun              bool
	sequence, revision uint64
	counted            header
	// silent counts only rounds in which NATS answered: a holder is not blamed for an
	// election, nor for a follower that stood still.
	silent time.Duration
}

// round reads the stream and the lease, and begins a term if it is this process's turn.
func (s *Stream) round(ctx context.Context, f Follower, w *watch) (*Term, error) {
	if err := s.catchUp(ctx, f); err != nil {
		return nil, err
	}
	before := s.lease.holder
	if err := s.lease.look(ctx); err != nil {
		return nil, err
	}
	now := s.lease.holder
	s.update(func(status *Status) { status.Holder = now.URL })
	if now == s.lease.self || now == (holder{}) {
		return s.begin(ctx)
	}
	if now != before {
		s.log.Info("following: another process holds the lease", "holder", now.URL)
	}
	switch {
	case !w.begun:
	case s.at.sequence > w.sequence:
		// A term's first batch has the new stamp; its opening message or a stray has none.
		s.lost = s.lost && (s.at.counted.kind != kindBatch || s.at.counted == w.counted)
		fallthrough
	case s.lease.revision > w.revision:
		w.silent = 0
		f.Held()
	default:
		w.silent += followEach
	}
	w.begun, w.sequence, w.revision, w.counted = true, s.at.sequence, s.lease.revision, s.at.counted
	if w.silent < s.length {
		return nil, nil
	}
	return s.begin(ctx)
}

// catchUp brings the cache and f to the stream's end.
func (s *Stream) catchUp(ctx context.Context, f Follower) error {
	if !s.opened {
		if err := s.open(ctx); err != nil {
			return err
		}
	}
	err := s.read(ctx)
	if errors.Is(err, errWentBack) {
		s.log.Error("the stream has lost its latest messages, or was replaced: sequences restart", "had", s.at.sequence)
		s.at, s.cached, s.lost = position{}, false, true
		err = s.read(ctx)
	}
	if errors.Is(err, errPurged) {
		if err = s.loadSnapshot(ctx); err == nil {
			err = s.read(ctx)
		}
	}
	if err != nil || s.follower != nil {
		return err
	}
	all, err := s.config.Cache.Snapshot()
	if err != nil {
		return err
	}
	if err := f.Replace(all.Records); err != nil {
		return err
	}
	s.follower = f
	return nil
}

// begin takes the lease, and ends all terms before by beginning one behind the last
// message that was read.
func (s *Stream) begin(ctx context.Context) (*Term, error) {
	var seed []api.Record
	if !s.cached { // a stream without a batch begins with what the data directory has
		all, err := s.config.Cache.Snapshot()
		if err != nil {
			return nil, err
		}
		seed = all.Records
	}
	if err := s.lease.give(ctx, s.lease.self); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, ackWait)
	defer cancel()
	first := header{kind: kindBegin, term: rand.Uint64()}
	if _, err := s.js.Publish(ctx, s.subject, first.with(nil), behind(s.at.sequence)...); err != nil {
		return nil, fmt.Errorf("beginning a term: %w", err)
	}
	if err := s.apply(first.with(nil)); err != nil {
		return nil, err
	}
	s.log.Info("this process is the broker now", "sequence", s.at.sequence)
	s.counts.terms.Inc()
	s.update(func(now *Status) { now.Active, now.Holder = true, s.config.URL })
	return newTerm(s, first, seed), nil
}

// behind are the options of a message that is stored only directly behind another (E1).
func behind(sequence uint64) []jetstream.PublishOpt {
	return []jetstream.PublishOpt{jetstream.WithExpectLastSequence(sequence), jetstream.WithRetryAttempts(0)}
}
