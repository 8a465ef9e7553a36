package natsstore

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/store"
)

// ErrDiverged is returned by Follow if following the stream would overwrite state that
// only the data directory holds (E7).
var ErrDiverged = errors.New("the data directory has diverged from the stream")

// idKey names a random identifier in the stream's metadata. It distinguishes a stream from
// a deleted one of the same name. Streams created by release d7d26e3 have none.
const idKey = "callboard.id"

// claimCache makes the data directory a cache of the stream, which starts with incoming.
func (s *Stream) claimCache(incoming []api.Record) error {
	cache := s.config.Cache
	if !s.cached && (cache.Origin() != s.origin || s.lost) {
		if err := s.protectCache(incoming); err != nil {
			return err
		}
	}
	return cache.Mirror(s.origin)
}

// protectCache returns nil once the directory's content can be replaced without loss.
func (s *Stream) protectCache(incoming []api.Record) error {
	cache := s.config.Cache
	all, err := cache.Snapshot()
	if err != nil {
		return err
	}
	ours, theirs := summarize(all.Records), summarize(incoming)
	local := cache.Origin() == store.OriginLocal
	switch {
	case local && ours.stamp != 0 && ours.stamp == theirs.stamp:
		// A former cache ran without the stream. Even if it is empty now, the stream
		// would bring back the tasks that were completed meanwhile.
	case ours.sessions+ours.inboxes+ours.tasks == 0, startsWith(incoming, all.Records):
		return nil
	case cache.Origin() == s.origin, !local && slices.Contains(theirs.stamps, ours.stamp):
		// A cache of the same history, which may be ahead of the stream.
		dir, err := cache.SetAside(all)
		if err == nil {
			s.log.Warn("the stream replaces the cache in the data directory; a copy was kept in case it is newer", "copy", dir, "sessions", ours.sessions, "tasks", ours.tasks)
		}
		return err
	}
	return fmt.Errorf("%w: %s holds state that did not come from stream %s (sessions: %d, tasks: %d), and was not overwritten. "+
		"To keep the directory's state, stop all processes of this broker, set store.stream to an unused name and start this process first. "+
		"To keep the stream's state, move the directory away", ErrDiverged, cache.Dir(), s.config.Store.Stream, ours.sessions, ours.tasks)
}

// summary counts the records that clients would miss.
type summary struct {
	sessions, inboxes, tasks int
	stamps                   []api.Stamp
	stamp                    api.Stamp // the latest
}

func summarize(records []api.Record) (s summary) {
	for _, r := range records {
		switch r := r.(type) {
		case *api.StampRecord:
			s.stamps, s.stamp = append(s.stamps, r.Stamp), r.Stamp
		case *api.SessionRecord:
			s.sessions++
		case *api.EntryRecord:
			s.inboxes++
		case *api.TaskRecord:
			s.tasks++
		}
	}
	return s
}

// startsWith reports whether seed is a prefix of records.
func startsWith(records, seed []api.Record) bool {
	return len(records) >= len(seed) && slices.EqualFunc(records[:len(seed)], seed, func(a, b api.Record) bool {
		x, errA := store.AppendRecord(nil, a)
		y, errB := store.AppendRecord(nil, b)
		return errA == nil && errB == nil && bytes.Equal(x, y)
	})
}
