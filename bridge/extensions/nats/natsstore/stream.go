// Package natsstore keeps a broker's records in a stream of NATS JetStream, so that the
// broker outlives its machine. Any number of processes of one broker follow the stream;
// the one that holds the lease writes it. See DESIGN.md.
package natsstore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/overlay/api"
	"callboard/bridge/store"
	"callboard/bridge/store/migration"
	"callboard/internal/deadline"
	"callboard/internal/metric"

	"github.com/nats-io/nats.go/jetstream"
)

// Config is what a Stream needs.
type Config struct {
	Store   config.Store // completed and valid
	Broker  string       // id of the broker whose stream it is
	URL     string       // where clients reach this process; the others tell theirs
	Cache   *store.Store // gets what the stream has; nobody else appends to it
	Metrics *metric.Set  // callboard_store_* are added; nil: none
	Logger  *slog.Logger // default: discard
}

// Stream is a broker's stream as one process has it. One goroutine calls Follow, then
// Run of the term that it gets, then Follow again. Status is for any goroutine.
type Stream struct {
	config  Config
	log     *slog.Logger
	subject string
	length  time.Duration // of the lease
	counts  counts

	js        jetstream.JetStream // nil: not connected yet
	snapshots jetstream.ObjectStore
	lease     lease
	opened    bool // the stream and its buckets were there at the last look

	reconnects uint64 // of the connection, when the last message was last compared

	origin string // identifies the stream to the cache
	quota  quota

	at        position
	cached    bool                // the cache is what the stream leads to; until the first batch it has what it had before
	lost      bool                // the stream has lost its end, and no broker has gone on since
	converter migration.Converter // has read the messages of earlier formats that the cache has
	follower  Follower            // has restored all that the cache has; nil: nobody has

	mu     sync.Mutex
	status Status
	ends   map[uint64]position // of the cache's batches, by number, while a snapshot is made
}

// New makes a Stream. Follow connects.
func New(c Config) *Stream {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Metrics == nil {
		c.Metrics = metric.New()
	}
	s := &Stream{
		config: c, log: c.Logger.With("stream", c.Store.Stream), subject: "callboard.store." + c.Store.Stream,
		length: time.Duration(c.Store.Lease * float64(time.Second)),
		lease:  lease{self: holder{Process: rand.Text(), URL: c.URL}},
		quota:  quota{account: unlimited},
		status: Status{Stream: c.Store.Stream},
	}
	s.measure(c.Metrics)
	return s
}

// Close ends the connection with NATS.
func (s *Stream) Close() {
	if s.js != nil {
		s.js.Conn().Close()
	}
}

// ensureConnection connects at first, and after nats.go has closed the connection for good.
func (s *Stream) ensureConnection(ctx context.Context) error {
	if s.js != nil && !s.js.Conn().IsClosed() {
		return nil
	}
	if s.js != nil {
		s.reconnects = math.MaxUint64 // the last message must be compared again
	}
	err := s.connect(ctx)
	for s.js != nil && s.js.Conn().IsClosed() {
		s.trouble(err)
		if !deadline.Pause(ctx, followEach) {
			return ctx.Err()
		}
		err = s.connect(ctx)
	}
	return err
}

// connect waits until NATS has the stream and its buckets. An error is one that waiting
// does not mend.
func (s *Stream) connect(ctx context.Context) error {
	conn, err := natsconn.Connect(ctx, s.config.Store.NATS, natsconn.Options{
		Name: "callboard store " + s.config.Broker, Logger: s.log,
		Waits: func() { s.trouble(fmt.Errorf("no NATS server answers at %s", s.config.Store.NATS)) },
	})
	if err != nil {
		return err
	}
	if s.js, err = natsconn.Open(conn, s.config.Store.Domain, jetstream.WithPublishAsyncTimeout(ackWait)); err != nil {
		conn.Close()
		return err
	}
	for err = s.open(ctx); natsconn.Passes(err) && deadline.Pause(ctx, followEach); err = s.open(ctx) {
		s.trouble(err)
	}
	return err
}

// open finds the stream and its buckets, and makes those that are missing.
func (s *Stream) open(ctx context.Context) (err error) {
	c := s.config.Store
	if err := s.openStream(ctx); err != nil {
		return fmt.Errorf("stream %s: %w", c.Stream, natsconn.Explain(err))
	}
	s.lease.bucket, err = natsconn.Bucket(ctx, s.js, jetstream.KeyValueConfig{
		Bucket: c.Stream + "-lease", Replicas: c.Replicas, Description: "which process is the Callboard broker " + s.config.Broker,
	})
	if err != nil {
		return err
	}
	if err := s.openSnapshots(ctx); err != nil {
		return fmt.Errorf("object store %s: %w", s.snapshotsName(), natsconn.Explain(err))
	}
	stream, objects, err := s.lookAtBoth(ctx)
	if err != nil {
		return err
	}
	s.quota.measure(ctx, s.js, stream.CachedInfo(), objects.CachedInfo())
	s.opened = true
	return nil
}

// ownerKey names, in the stream's metadata, the broker whose stream it is.
const ownerKey = "callboard.broker"

func (s *Stream) openStream(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, natsconn.OpenWait)
	defer cancel()
	c := s.config.Store
	found, err := s.js.Stream(ctx, c.Stream)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		found, err = s.js.CreateStream(ctx, jetstream.StreamConfig{
			Name: c.Stream, Subjects: []string{s.subject}, Replicas: c.Replicas, AllowDirect: true, Discard: jetstream.DiscardNew, MaxBytes: c.MaxBytes,
			Description: "the store of a Callboard broker", Metadata: map[string]string{ownerKey: s.config.Broker, idKey: rand.Text()},
		})
	}
	if errors.Is(err, jetstream.ErrStreamNameAlreadyInUse) { // another process has just created it
		found, err = s.js.Stream(ctx, c.Stream)
	}
	if err != nil {
		return err
	}
	switch has := found.CachedInfo().Config; {
	case has.Metadata[ownerKey] != "" && has.Metadata[ownerKey] != s.config.Broker:
		return fmt.Errorf("it is the store of broker %s; expected another store.stream for %s", has.Metadata[ownerKey], s.config.Broker)
	case !slices.Equal(has.Subjects, []string{s.subject}) || !has.AllowDirect:
		return fmt.Errorf("it is used for something else; expected the one subject %s and allow_direct, or another store.stream", s.subject)
	case has.Retention != jetstream.LimitsPolicy || has.MaxAge > 0 || has.MaxMsgsPerSubject > 0 || has.Discard == jetstream.DiscardOld && (has.MaxMsgs > 0 || has.MaxBytes > 0):
		return errors.New("it drops old messages by itself; expected retention limits, discard new and no max_age")
	case c.MaxBytes > 0 && has.MaxBytes != c.MaxBytes:
		s.log.Warn("the stream's size limit differs from store.max_bytes; change it with nats stream edit", "has", has.MaxBytes, "configured", c.MaxBytes)
	case has.Replicas != c.Replicas:
		s.log.Warn("the stream's replica count differs from store.replicas; change it with nats stream edit", "has", has.Replicas, "configured", c.Replicas)
	}
	return nil
}

// Why reading cannot go on from where it has come to.
var (
	errPurged   = errors.New("the stream was purged beyond the last message read")
	errWentBack = errors.New("the stream has lost messages that it had")
)

// read takes in all that the stream has.
func (s *Stream) read(ctx context.Context) error {
	found, err := natsconn.Look(ctx, s.js, s.config.Store.Stream)
	if err != nil {
		return err
	}
	s.origin = s.config.Store.Stream + "/" + found.CachedInfo().Config.Metadata[idKey]
	state := found.CachedInfo().State
	s.update(func(now *Status) { now.Bytes = state.Bytes })
	switch {
	case state.LastSeq < s.at.sequence:
		return errWentBack
	case state.FirstSeq > s.at.sequence+1:
		return errPurged
	}
	// After an outage, a stream of the same length may hold other messages.
	if n := s.js.Conn().Stats().Reconnects; n != s.reconnects {
		if _, err := natsconn.Read(ctx, s.js, s.config.Store.Stream, max(s.at.sequence, 1), s.readOne); err != nil {
			return fmt.Errorf("reading after message %d: %w", s.at.sequence, err)
		}
		s.reconnects = n
	}
	for tries := 0; s.at.sequence < state.LastSeq; {
		before := s.at.sequence
		// From the last one that was read: it shows whether this is the same stream.
		if _, err := natsconn.Read(ctx, s.js, s.config.Store.Stream, max(before, 1), s.readOne); err != nil {
			return fmt.Errorf("reading after message %d: %w", s.at.sequence, err)
		}
		if s.at.sequence > before {
			continue
		}
		if tries++; tries > maxBehind || !deadline.Pause(ctx, behindWait) {
			return fmt.Errorf("message %d: %w", before+1, natsconn.ErrBehind)
		}
	}
	return nil
}

// A server that is behind its leader is asked again so often, after so long.
const (
	maxBehind  = 100
	behindWait = 10 * time.Millisecond
)

func (s *Stream) readOne(m *jetstream.RawStreamMsg) error {
	switch {
	case m.Sequence > s.at.sequence+1:
		return errPurged
	case m.Sequence > s.at.sequence:
		return s.apply(m.Data)
	}
	if h, _, _ := parse(m.Data); h != s.at.last {
		return errWentBack
	}
	return nil
}

// apply takes in the stream's next message, whoever wrote it: the one way into the cache.
func (s *Stream) apply(message []byte) error {
	h, body, err := parse(message)
	if err != nil {
		return fmt.Errorf("message %d: %w", s.at.sequence+1, err)
	}
	next, batch, whole := s.at.next(h, body)
	if whole {
		if err := s.applyBatch(batch, next); err != nil {
			return fmt.Errorf("message %d: %w", next.sequence, err)
		}
	}
	if h.kind == kindBegin && message[0] == store.FormatVersion { // no message of an earlier format counts after it
		s.converter = migration.Converter{}
	}
	s.at = next
	s.update(func(now *Status) { now.Sequence = next.sequence })
	return nil
}

func (s *Stream) applyBatch(batch []byte, end position) error {
	records, err := store.DecodeRecords(batch)
	if err != nil {
		return err
	}
	if !s.cached {
		if err := s.replaceCache(records); err != nil {
			return err
		}
		records = nil
	}
	records = s.converter.Convert(records)
	s.mu.Lock()
	if number := s.config.Cache.Append(records); s.ends != nil {
		s.ends[number] = end
	}
	s.mu.Unlock()
	if s.follower != nil {
		s.follower.Restore(records)
	}
	return nil
}

// replaceCache has the cache begin anew with records.
func (s *Stream) replaceCache(records []api.Record) error {
	var converter migration.Converter
	records = converter.Convert(records)
	if err := s.claimCache(records); err != nil {
		return err
	}
	s.converter = converter
	s.follower = nil
	err := s.config.Cache.Replace(&store.Snapshot{Records: records})
	s.cached = err == nil
	return err
}
