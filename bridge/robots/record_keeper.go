package robots

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"callboard/bridge/robots/memory"
	"callboard/internal/deadline"
	"callboard/internal/wake"

	"golang.org/x/sync/errgroup"
)

const (
	reviewRecordsEach = 250 * time.Millisecond
	maxClaimWrites    = 16          // at once
	lastRecordsTime   = time.Second // for which a handover or a shutdown waits for the store
)

// RecordStore keeps the records of robots.
type RecordStore = memory.Store

// recordKeeper passes the robots' records on, and mirrors them in the stores.
type recordKeeper struct {
	parts   []recordPart
	log     *slog.Logger
	claim   func(robot string) RecordStore // see Config.ClaimOf
	due     chan struct{}                  // holds one: some robot's isRecordDue is set
	writing chan struct{}                  // holds one during a write

	mu      sync.Mutex
	store   RecordStore     // nil until the broker is active
	awaited []*memory.Entry // of ROS robots that their bridges have yet to list
	ended   []*memory.Entry // empty, but the store may not know that yet
}

func newRecordKeeper(claim func(robot string) RecordStore, log *slog.Logger) *recordKeeper {
	return &recordKeeper{parts: recordParts(), log: log, claim: claim, due: make(chan struct{}, 1), writing: make(chan struct{}, 1)}
}

func (k *recordKeeper) wake() { wake.Signal(k.due) }

// read returns the records in a store.
func (k *recordKeeper) read(store RecordStore) []*memory.Entry {
	entries, unread := memory.Decode(store.Values())
	if unread != nil {
		k.log.Error("a robot's stored record cannot be read; check the robots' limits", "error", unread)
	}
	return entries
}

// claimOf returns the store of a pool's session, or nil.
func (k *recordKeeper) claimOf(s *session) RecordStore {
	if !s.configured.Fleet || k.claim == nil || len(s.robots) == 0 {
		return nil
	}
	return k.claim(s.robots[0].name)
}

// bequeath gives entries to the robots of some sessions, and returns those that none inherits.
func bequeath(entries []*memory.Entry, sessions []*session) (left []*memory.Entry) {
	var robots []*robot
	var heirs []memory.Heir
	for _, s := range sessions {
		for _, one := range s.robots {
			robots = append(robots, one)
			heirs = append(heirs, one.identity())
		}
	}
	inherited, left := memory.Assign(entries, heirs)
	for i, one := range robots {
		one.session.testing.Lock()
		if inherited[i] != nil {
			one.record.Store(inherited[i])
			one.restoreRecord(inherited[i].Record())
		}
		one.session.testing.Unlock()
		one.noteRecordChange()
	}
	return left
}

// handOver passes the records of ended sessions to new ones, which have not started.
func (k *recordKeeper) handOver(gone, added []*session) {
	isPooled := func(s *session) bool { return s.configured.Fleet }
	var own []*memory.Entry
	var pooled []*memory.Entry
	for _, s := range gone {
		if isPooled(s) {
			pooled = append(pooled, s.retireRecords()...)
		} else {
			own = append(own, s.retireRecords()...)
		}
	}
	for _, s := range added {
		claim := k.claimOf(s)
		wasRead := slices.ContainsFunc(gone, func(old *session) bool { return isPooled(old) && old.server.Address == s.server.Address })
		if claim != nil && !wasRead {
			bequeath(k.read(claim), []*session{s})
		} else if isPooled(s) {
			pooled = bequeath(pooled, []*session{s})
		}
	}
	for _, entry := range pooled { // its robot may have entered the configuration, and so another store
		moved := new(memory.Entry)
		moved.Set(entry.Record())
		own = append(own, moved)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	left := bequeath(slices.Concat(own, k.awaited), slices.DeleteFunc(slices.Clone(added), isPooled))
	wasAwaited := k.awaited
	k.leave(left, func(e *memory.Entry) bool { return slices.Contains(wasAwaited, e) })
}

// leave takes the entries that no robot has. It requires k.mu.
func (k *recordKeeper) leave(entries []*memory.Entry, isAwaited func(*memory.Entry) bool) {
	k.awaited = nil
	for _, entry := range entries {
		if isAwaited(entry) {
			k.awaited = append(k.awaited, entry)
		} else if k.store != nil {
			entry.Set(memory.Record{})
			k.ended = append(k.ended, entry)
		}
	}
	k.wake()
}

// saveRecords brings the entries of the session's robots up to date: all, or those that are due.
func (s *session) saveRecords(all bool) {
	for _, one := range s.robots {
		if !all && !one.isRecordDue.Load() {
			continue
		}
		one.isRecordDue.Store(false)
		s.testing.Lock()
		if !s.isRetired.Load() { // its successor now changes the same maps, under another lock
			one.saveRecord(one.record.Load())
		}
		s.testing.Unlock()
	}
}

// retireRecords returns the last entries of an ended session, which can no longer change them.
func (s *session) retireRecords() (entries []*memory.Entry) {
	if s.client == nil {
		return nil
	}
	s.testing.Lock()
	defer s.testing.Unlock()
	s.isRetired.Store(true)
	for _, one := range s.robots {
		entry := one.record.Swap(new(memory.Entry))
		one.saveRecord(entry)
		entries = append(entries, entry)
	}
	return entries
}

func (s *session) recordEntries() (entries []*memory.Entry) {
	for _, one := range s.robots {
		entries = append(entries, one.record.Load())
	}
	if s.isRetired.Load() {
		return nil
	}
	return entries
}

func (r *robot) hasUnstoredChange() bool { return r.record.Load().HasChanged() }

// write stores what has changed in the entries of some sessions.
func (k *recordKeeper) write(ctx context.Context, sessions []*session) error {
	select {
	case k.writing <- struct{}{}:
		defer func() { <-k.writing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	k.mu.Lock()
	store := k.store
	own := slices.Clone(k.ended)
	k.mu.Unlock()
	if store == nil {
		return nil
	}
	endedCount := len(own)
	var claims errgroup.Group
	claims.SetLimit(maxClaimWrites)
	for _, s := range sessions {
		if !slices.ContainsFunc(s.robots, (*robot).hasUnstoredChange) {
			continue
		}
		entries := s.recordEntries()
		if !s.configured.Fleet {
			own = append(own, entries...)
		} else if claim := k.claimOf(s); claim != nil {
			claims.Go(func() error { return memory.Write(ctx, claim, entries) })
		}
	}
	err := memory.Write(ctx, store, own)
	if err == nil {
		k.mu.Lock()
		k.ended = k.ended[endedCount:]
		k.mu.Unlock()
	}
	return errors.Join(err, claims.Wait())
}

// storeRecordsNow stores the records of some sessions, and waits briefly for that.
func (r *Robots) storeRecordsNow(sessions []*session) {
	if len(sessions) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), lastRecordsTime)
	defer cancel()
	for _, s := range sessions {
		s.saveRecords(true)
	}
	if err := r.records.write(ctx, sessions); err != nil {
		r.log.Warn("the latest changes of the robots' records are not stored", "error", err)
	}
}

func (all *roster) hasServedLimit() bool {
	hasServed := func(one *robot) bool { return one.hasServedLimit.Load() }
	return slices.ContainsFunc(all.players, func(s *session) bool { return slices.ContainsFunc(s.robots, hasServed) })
}

// keepRecords stores the records as they change, until ctx ends.
func (r *Robots) keepRecords(ctx context.Context) {
	reviews := time.NewTicker(reviewRecordsEach)
	defer reviews.Stop()
	var reviewedChanges uint64
	var hasFailed bool
	for {
		reviewsAll := false
		select {
		case <-r.records.due:
		case <-reviews.C:
			changes := r.supplyChanges.Load()
			reviewsAll = changes != reviewedChanges || r.rulebook.Load().restricts() || r.roster.Load().hasServedLimit()
			reviewedChanges = changes
			if !reviewsAll && !hasFailed {
				continue
			}
		case <-ctx.Done():
			return
		}
		began := time.Now()
		sessions := r.roster.Load().players
		for _, s := range sessions {
			s.saveRecords(reviewsAll)
		}
		rest := 20 * time.Since(began) // a large fleet leaves CPU time for readings
		err := r.records.write(ctx, sessions)
		if err != nil && !hasFailed && ctx.Err() == nil {
			r.log.Warn("cannot store the robots' records, so a restart may end a limit; retrying", "error", err)
		}
		hasFailed = err != nil
		deadline.Pause(ctx, min(rest, reviewRecordsEach))
	}
}
