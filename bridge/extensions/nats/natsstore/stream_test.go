package natsstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/extensions/nats/natstest"
	"callboard/bridge/overlay/api"
	"callboard/bridge/store"
	"callboard/bridge/store/storetest"
	"callboard/internal/deadline"
	"callboard/internal/testing/systemtest"

	"github.com/google/go-cmp/cmp"
	"github.com/nats-io/nats.go/jetstream"
)

// site is a NATS server, and where processes have their data.
type site struct {
	ctx      context.Context
	servers  natstest.Servers
	dir      string
	maxBytes int64 // store.max_bytes
}

func newSite(t *testing.T) *site {
	systemtest.Require(t)
	return &site{ctx: t.Context(), servers: natstest.For(t, 1), dir: t.TempDir()}
}

// process is one of a broker, whose steps the test takes one by one.
type process struct {
	*Stream
	ctx     context.Context
	records []api.Record // that it has got as a follower
	w       *writer      // of its term
}

func (p *process) Replace(records []api.Record) error { p.records = records; return nil }
func (p *process) Restore(records []api.Record)       { p.records = append(p.records, records...) }
func (p *process) Held()                              {}

func check(t storetest.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// again does something until it succeeds: on a busy machine NATS may be late.
func (p *process) again(t storetest.TB, do func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, time.Minute)
	defer cancel()
	for err := do(); err != nil; err = do() {
		if !deadline.Pause(ctx, 10*time.Millisecond) {
			t.Fatal(err)
		}
	}
}

// start starts a process on a machine that has nothing.
func (s *site) start(t storetest.TB, stream string) *process {
	dir, err := os.MkdirTemp(s.dir, "")
	check(t, err)
	cache, err := store.Open(store.Config{Dir: dir, Broker: "b1"})
	check(t, err)
	store := config.Store{NATS: config.NATS{Servers: s.servers.URLs(), MaxBytes: s.maxBytes}, Stream: stream, Replicas: 1, Lease: 3600}
	p := &process{Stream: New(Config{Store: store, Broker: "b1", URL: dir, Cache: cache}), ctx: s.ctx}
	check(t, p.connect(s.ctx))
	return p
}

// process starts one that ends with the test.
func (s *site) process(t *testing.T) *process {
	p := s.start(t, "s")
	t.Cleanup(p.kill)
	return p
}

func (p *process) kill() {
	p.Close()
	_ = p.config.Cache.Close()
}

// takeOver begins a term as if the lease had run out.
func (p *process) takeOver(t storetest.TB) *process {
	t.Helper()
	p.again(t, func() error {
		term, err := p.round(p.ctx, p, &watch{silent: p.length})
		if err == nil {
			p.w, p.follower = &writer{Term: term, last: term.first}, nil
		}
		return err
	})
	return p
}

// writing runs the writer while do runs, and returns the error of either.
func (p *process) writing(do func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(p.ctx, time.Minute)
	wrote := make(chan error)
	go func() { err := p.w.run(ctx); cancel(); wrote <- err }()
	err := do(ctx)
	cancel()
	return errors.Join(<-wrote, err)
}

func (p *process) compact(t storetest.TB) {
	p.again(t, func() error {
		stream, objects, err := p.lookAtBoth(p.ctx)
		if err != nil {
			return err
		}
		return p.writing(func(ctx context.Context) error { return p.w.snapshot(ctx, stream, objects, 0) })
	})
}

func claimOf(robot string) []api.Record {
	return []api.Record{&api.ClaimRecord{Robot: robot, Since: 1}}
}

// keep has a record kept for each of robots.
func (p *process) keep(t storetest.TB, robots ...string) {
	t.Helper()
	for _, robot := range robots {
		p.write(t, claimOf(robot)...)
	}
}

// write stores records as exactly one batch. It does not use flush, which adds an empty
// batch if the writer has already taken the records.
func (p *process) write(t storetest.TB, records ...api.Record) *process {
	t.Helper()
	batch := p.w.Append(records)
	check(t, p.writing(func(ctx context.Context) error { return p.awaitKept(ctx, batch) }))
	return p
}

func (p *process) awaitKept(ctx context.Context, batch uint64) error {
	for {
		if kept, refused := p.w.Kept(); kept >= batch || refused != nil {
			return refused
		}
		select {
		case <-p.w.Changed():
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// has fails unless the process has got the records of these robots.
func (p *process) has(t *testing.T, robots ...string) {
	t.Helper()
	var want []api.Record
	for _, robot := range robots {
		want = append(want, claimOf(robot)...)
	}
	if diff := cmp.Diff(want, p.records); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// TestStore holds the stream against what every store does. After a crash a new process
// goes on, or one that has followed.
func TestStore(t *testing.T) {
	s, streams, lives := newSite(t), 0, 0
	var live func(t storetest.TB, p *process) *storetest.Life
	live = func(t storetest.TB, p *process) *storetest.Life {
		next := s.start(t, p.takeOver(t).config.Store.Stream)
		lives++
		warm := lives%2 == 0
		return &storetest.Life{
			Store: p.w.Term, Records: p.records, Lost: p.w.Lost, Rest: p.compact,
			Close: func() { p.kill(); next.kill() },
			Crash: func(t storetest.TB) *storetest.Life { p.kill(); return live(t, next) },
			Keep: func(t storetest.TB, more int) {
				switch _, refused := p.w.Kept(); {
				case refused != nil || more == 0:
				case more == 1: // it arrives, and nobody hears of that
					check(t, errors.Join(p.w.send(), p.js.Conn().Flush()))
				default:
					check(t, p.writing(p.w.flush))
				}
				if warm {
					next.again(t, func() error { return next.catchUp(s.ctx, next) })
				}
			},
			Refuse: func(t storetest.TB) error {
				next.takeOver(t)
				p.w.first = p.w.last // the writer of Run goes on from this one
				if err := p.w.Run(s.ctx); !errors.Is(err, ErrFollowed) {
					t.Fatalf("a term behind which another has begun ends with %v", err)
				}
				return ErrFollowed
			},
		}
	}
	storetest.Test(t, func(t storetest.TB) *storetest.Life {
		streams++
		return live(t, s.start(t, fmt.Sprint("s", streams)))
	})
}

// TestStray: of two messages under way the first is refused, since another term has begun.
// The second expects just the sequence that this has led to, and is stored. It counts for
// nobody, and does not end the new term.
func TestStray(t *testing.T) {
	s := newSite(t)
	old := s.process(t).takeOver(t)
	old.keep(t, "a")
	before, _ := old.w.Kept()
	next := s.process(t).takeOver(t)
	for _, robot := range []string{"refused", "stray"} {
		old.w.Append(claimOf(robot))
		check(t, old.w.send())
	}
	if err := old.writing(old.w.flush); !errors.Is(err, ErrFollowed) {
		t.Errorf("the old term ends with %v", err)
	}
	if kept, _ := old.w.Kept(); kept != before {
		t.Errorf("it has kept batch %d; expected %d", kept, before)
	}
	next.keep(t, "b")
	s.process(t).takeOver(t).has(t, "a", "b")
}

// TestUnanswered: a message that has arrived without its answer is not written again.
func TestUnanswered(t *testing.T) {
	s := newSite(t)
	p, follower := s.process(t).takeOver(t), s.process(t)
	p.keep(t, "a")
	follower.again(t, func() error { return follower.catchUp(s.ctx, follower) })
	p.w.Append(claimOf("b"))
	check(t, errors.Join(p.w.send(), p.js.Conn().Flush(), p.w.settle(s.ctx, context.DeadlineExceeded)))
	p.keep(t, "c")
	follower.takeOver(t).has(t, "a", "b", "c")
}

// TestLargeBatch: a batch that no message holds counts whole or not at all. The stream is
// purged by itself when it has grown, and one snapshot is left.
func TestLargeBatch(t *testing.T) {
	s := newSite(t)
	large := func(n uint64) []api.Record {
		return []api.Record{&api.TaskRecord{Number: n, Queue: "q", Body: bytes.Repeat([]byte{byte(n)}, maxWaiting/2)}}
	}
	torn := s.process(t).takeOver(t)
	torn.keep(t, "a")
	torn.compact(t)
	torn.w.Append(large(1))
	if torn.w.Append(large(2)); !torn.w.Full() {
		t.Error("it takes in more and more")
	}
	check(t, errors.Join(torn.w.send(), torn.js.Conn().Flush()))
	p := s.process(t).takeOver(t)
	p.has(t, "a")

	ctx, stop := context.WithCancel(s.ctx)
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- p.w.Run(ctx) }()
	p.w.Append(large(3))
	check(t, p.w.flush(ctx))
	torn.again(t, func() error {
		stream, _, err := torn.lookAtBoth(ctx)
		if err != nil {
			return err
		}
		all, _ := torn.snapshots.List(ctx)
		if size := stream.CachedInfo().State.Bytes; size > 2*maxBody || len(all) != 1 {
			return fmt.Errorf("the stream has %d bytes, and %d snapshots", size, len(all))
		}
		return nil
	})
	stop()
	check(t, <-ended)
	last := s.process(t).takeOver(t)
	if want := append(claimOf("a"), large(3)...); !reflect.DeepEqual(want, last.records) {
		t.Errorf("it has %d records, which are not those that were kept", len(last.records))
	}
}

// TestLease: a follower waits as long as the lease is renewed or the stream grows, then for
// the lease's length; and not at all for a lease that is free.
func TestLease(t *testing.T) {
	s := newSite(t)
	p, follower := s.process(t).takeOver(t), s.process(t)
	follower.length = 3 * followEach
	var w watch
	var term *Term
	rounds := func(of *process, n int) {
		for ; n > 0 && term == nil; n-- {
			of.again(t, func() (err error) { term, err = of.round(s.ctx, of, &w); return err })
		}
	}
	renew := func() { p.again(t, func() error { return p.lease.pass(s.ctx, p.lease.self) }) }
	for _, live := range []func(){renew, renew, func() { p.keep(t, "a") }} {
		live()
		if rounds(follower, 3); term != nil {
			t.Fatal("it takes the lease of one that lives")
		}
	}
	if rounds(follower, 1); term == nil {
		t.Fatal("it does not take a lease that has run out")
	}
	p.again(t, func() error {
		if err := p.lease.pass(s.ctx, p.lease.self); !errors.Is(err, ErrFollowed) {
			return fmt.Errorf("renewing a lease that another has: %v", err)
		}
		return nil
	})
	follower.again(t, func() error { return follower.lease.pass(s.ctx, holder{}) })
	term, w = nil, watch{}
	if rounds(p, 1); term == nil {
		t.Fatal("it does not take a lease that is free")
	}
}

// TestSeed: a new stream begins with what the data directory has, as does one that was
// deleted. The broker is told that something may be missing.
func TestSeed(t *testing.T) {
	s := newSite(t)
	p := s.process(t)
	p.config.Cache.Append(claimOf("a"))
	if p.takeOver(t).has(t, "a"); !p.w.Lost {
		t.Error("what a data directory had passes for the newest")
	}
	p.keep(t, "b")
	next := s.process(t)
	next.config.Cache.Append(claimOf("stale"))
	if next.takeOver(t).has(t, "a", "b"); next.w.Lost {
		t.Error("a stream that has all is said to lack something")
	}
	check(t, next.js.DeleteStream(s.ctx, "s"))
	term, err := next.Follow(s.ctx, next)
	check(t, err)
	if next.has(t, "a", "b"); !term.Lost {
		t.Error("a stream that was deleted is not said to be lost")
	}
}

// TestOldStream: NATS comes back with a backup. Whoever knows of more finds out, also when
// the stream has grown beyond what it knows since.
func TestOldStream(t *testing.T) {
	s := newSite(t)
	server, backup := s.servers[0], t.TempDir()
	p, follower := s.process(t).takeOver(t), s.process(t)
	p.keep(t, "a")
	p.compact(t)
	server.Kill()
	check(t, errors.Join(os.CopyFS(backup, os.DirFS(server.Dir)), server.Start()))
	p.keep(t, "b", "c")
	follower.again(t, func() error { return follower.catchUp(s.ctx, follower) })
	server.Kill()
	check(t, errors.Join(os.RemoveAll(server.Dir), os.CopyFS(server.Dir, os.DirFS(backup)), server.Start()))
	if err := p.writing(p.w.flush); !errors.Is(err, ErrSteppedDown) {
		t.Fatalf("the term ends with %v", err)
	}
	if p.takeOver(t).has(t, "a"); !p.w.Lost {
		t.Error("the broker is not told")
	}
	p.keep(t, "d", "e", "f", "g", "h")
	follower.takeOver(t).has(t, "a", "d", "e", "f", "g", "h")
}

// TestWrongStream: what cannot be a broker's store is refused, with what to do.
func TestWrongStream(t *testing.T) {
	s := newSite(t)
	p := s.process(t)
	for _, c := range []jetstream.StreamConfig{{Name: "orders"}, {Name: "aging", Subjects: []string{"callboard.store.aging"}, AllowDirect: true, MaxAge: time.Hour}} {
		_, err := p.js.CreateStream(s.ctx, c)
		check(t, err)
	}
	for want, change := range map[string]func(*Config){
		"it is the store of broker b1":  func(c *Config) { c.Broker = "b2" },
		"it is used for something else": func(c *Config) { c.Store.Stream = "orders" },
		"it drops old messages":         func(c *Config) { c.Store.Stream = "aging" },
		"expected no more replicas":     func(c *Config) { c.Store.Stream, c.Store.Replicas = "three", 3 },
	} {
		c := p.config
		c.Metrics = nil
		change(&c)
		other := New(c)
		if _, err := other.Follow(s.ctx, p); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v; expected %q", err, want)
		}
		other.Close()
	}
}

// FuzzMessages: whatever a stream has, reading it does not panic, and a batch is of the
// term that began last.
func FuzzMessages(f *testing.F) {
	record, _ := store.AppendRecord(nil, claimOf("a")[0])
	f.Add(header{kindBegin, 7, 0}.with(nil), header{kindPart, 7, 1}.with(record[:2]), header{kindBatch, 7, 2}.with(record[2:]))
	f.Add(header{kindBegin, 7, 0}.with(nil), header{kindBegin, 8, 0}.with(nil), header{kindBatch, 7, 1}.with(record))
	f.Fuzz(func(t *testing.T, a, b, c []byte) {
		at, term := position{}, uint64(0)
		for _, message := range [][]byte{a, b, c} {
			h, body, err := parse(message)
			if err != nil {
				return
			}
			if h.kind == kindBegin {
				term = h.term
			}
			next, batch, whole := at.next(h, body)
			if at = next; whole && h.term != term {
				t.Fatalf("a batch of term %d counts in term %d", h.term, term)
			}
			_, _ = store.DecodeRecords(batch)
		}
	})
}

// TestDomain: the store uses the configured JetStream domain, not that of its server.
func TestDomain(t *testing.T) {
	file := t.TempDir() + "/nats.conf"
	check(t, os.WriteFile(file, []byte("jetstream { domain: hub }\n"), 0o600))
	s := &site{ctx: t.Context(), servers: natstest.For(t, 1, "--config", file), dir: t.TempDir()}
	p := s.process(t)
	p.config.Store.Domain = "hub"
	if p = p.restart(t).takeOver(t); p.js.Options().Domain != "hub" {
		t.Errorf("the store uses domain %q", p.js.Options().Domain)
	}
	p.keep(t, "a")
	p.compact(t)
	p.keep(t, "b")
	p.restart(t).takeOver(t).has(t, "a", "b")
}
