package natsstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/store"
	"callboard/internal/deadline"

	"github.com/nats-io/nats.go/jetstream"
)

// A snapshot is what the stream leads to up to one of its messages. It is an object that
// is named by that message's sequence, and has its header. The one in force is that of
// the stream's first message, so purging the stream is what puts it in force (E2).

const (
	minGrowth   = 16 << 20    // bytes of the stream below which no snapshot is made, unless NATS limits it
	compactEach = time.Second // how often that is looked at
	purgeAfter  = time.Second // lets followers read what a snapshot covers

	// Writing or reading a snapshot may take so long, and a second more for each
	// minPace bytes.
	snapshotWait = 5 * time.Second
	minPace      = 1 << 20
)

func (s *Stream) snapshotsName() string { return s.config.Store.Stream + "-snapshots" }

func (s *Stream) openSnapshots(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, natsconn.OpenWait)
	defer cancel()
	found, err := s.js.ObjectStore(ctx, s.snapshotsName())
	if errors.Is(err, jetstream.ErrBucketNotFound) {
		found, err = s.js.CreateObjectStore(ctx, jetstream.ObjectStoreConfig{
			Bucket: s.snapshotsName(), Replicas: s.config.Store.Replicas, MaxBytes: s.config.Store.MaxBytes,
			Description: "snapshots of the Callboard broker " + s.config.Broker,
		})
	}
	s.snapshots = found
	return err
}

// lookAtBoth asks how the stream stands, and the one in which NATS keeps the snapshots.
func (s *Stream) lookAtBoth(ctx context.Context) (records, objects jetstream.Stream, err error) {
	if records, err = natsconn.Look(ctx, s.js, s.config.Store.Stream); err == nil {
		objects, err = natsconn.Look(ctx, s.js, "OBJ_"+s.snapshotsName())
	}
	return records, objects, err
}

// transferring bounds the time for a snapshot of so many bytes.
func transferring(ctx context.Context, size uint64) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, snapshotWait+time.Duration(size/minPace)*time.Second)
}

// loadSnapshot has the cache begin anew with the snapshot that is in force.
func (s *Stream) loadSnapshot(ctx context.Context) error {
	stream, objects, err := s.lookAtBoth(ctx)
	if err != nil {
		return err
	}
	first := stream.CachedInfo().State.FirstSeq
	ctx, cancel := transferring(ctx, objects.CachedInfo().State.Bytes)
	defer cancel()
	object, err := s.snapshots.GetBytes(ctx, strconv.FormatUint(first, 10))
	if errors.Is(err, jetstream.ErrObjectNotFound) {
		return fmt.Errorf("the stream continues from snapshot %d, which the object store %s lacks; restore both from one backup, or delete the stream to continue with a gap", first, s.snapshotsName())
	}
	if err == nil {
		err = s.applySnapshot(first, object)
	}
	if err != nil {
		return fmt.Errorf("snapshot %d: %w", first, err)
	}
	return nil
}

func (s *Stream) applySnapshot(sequence uint64, object []byte) error {
	h, body, err := parse(object)
	if err != nil {
		return err
	}
	records, err := store.DecodeRecords(body)
	if err != nil {
		return err
	}
	if err := s.replaceCache(records); err != nil {
		return err
	}
	s.at = position{sequence: sequence, last: h, counted: h}
	s.update(func(now *Status) { now.Sequence = sequence })
	return nil
}

// compact creates snapshots until ctx ends. It ends the term if that fails while the
// writer is waiting for room.
func (t *Term) compact(ctx context.Context) error {
	for t.pause(ctx, compactEach) {
		err := t.compactIfDue(ctx)
		if err == nil {
			continue
		}
		t.mu.Lock()
		held := t.held
		t.mu.Unlock()
		if deadline.Pause(ctx, compactEach) && held {
			return fmt.Errorf("%w: the stream is near its storage limit and cannot be compacted: %w; raise the limit in NATS to four times the broker's state", ErrSteppedDown, err)
		}
	}
	return nil
}

// compactIfDue creates a snapshot if the stream has grown to twice the last one, or to
// half its ceiling.
func (t *Term) compactIfDue(ctx context.Context) error {
	s := t.stream
	stream, objects, err := t.measure(ctx)
	if err != nil {
		return err // the writer logs that NATS is unreachable
	}
	size := stream.CachedInfo().State.Bytes
	if size < min(max(minGrowth, 2*objects.CachedInfo().State.Bytes), uint64(s.quota.ceiling/2)) {
		return nil
	}
	if err = t.snapshot(ctx, stream, objects, purgeAfter); err == nil {
		_, _, err = t.measure(ctx)
	} else if ctx.Err() == nil {
		s.log.Warn("cannot create a snapshot; the stream keeps growing", "bytes", size, "error", err)
	}
	return err
}

// snapshot makes one, and after some time purges what it takes the place of. objects was
// looked at before the term is seen to last, so all that it had then is older.
func (t *Term) snapshot(ctx context.Context, stream, objects jetstream.Stream, after time.Duration) error {
	s := t.stream
	all, at, err := t.cached(ctx)
	if err != nil {
		return err
	}
	object, size := []io.Reader{bytes.NewReader(at.last.with(nil))}, uint64(0)
	for piece, err := range all.Pieces() {
		if err != nil {
			return err
		}
		object, size = append(object, bytes.NewReader(bytes.Clone(piece))), size+uint64(len(piece))
	}
	ctx, cancel := transferring(ctx, size)
	defer cancel()
	meta := jetstream.ObjectMeta{Name: strconv.FormatUint(at.sequence, 10), Opts: &jetstream.ObjectMetaOptions{ChunkSize: uint32(s.bodySize())}}
	if _, err := s.snapshots.Put(ctx, meta, io.MultiReader(object...)); err != nil {
		return err
	}
	t.pause(ctx, after)
	if err := stream.Purge(ctx, jetstream.WithPurgeSequence(at.sequence)); err != nil {
		return err
	}
	s.counts.snapshots.Inc()
	if older := objects.CachedInfo().State.LastSeq; older > 0 { // with what killed processes have left half written
		return objects.Purge(ctx, jetstream.WithPurgeSequence(older+1))
	}
	return nil
}

// cached sees that the term lasts, and returns what the cache has, as of a message.
func (t *Term) cached(ctx context.Context) (all *store.Snapshot, at position, err error) {
	s := t.stream
	s.mu.Lock()
	s.ends = map[uint64]position{}
	s.mu.Unlock()
	if err = t.flush(ctx); err == nil {
		all, err = s.config.Cache.Snapshot()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	ends := s.ends
	if s.ends = nil; err != nil {
		return nil, at, err
	}
	at, known := ends[all.At.Number]
	if !known {
		return nil, at, fmt.Errorf("the data directory is at batch %d, which is not from the stream", all.At.Number)
	}
	return all, at, nil
}
