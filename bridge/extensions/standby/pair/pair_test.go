package pair

import (
	"bufio"
	"bytes"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/extensions/standby"
	"callboard/bridge/link/frame"
	"callboard/bridge/store"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/systemtest"
	"callboard/player/playertest"
)

// TestSeals: what is said on the outer line is taken as it was said, once, in its
// order, and from the other side only.
func TestSeals(t *testing.T) {
	key, a, b := bytes.Repeat([]byte{7}, keySize), bytes.Repeat([]byte{1}, 16), bytes.Repeat([]byte{2}, 16)
	says := func() *seals { return newSeals(key, a, b, standby.A) }
	from, hears := says(), says()
	first, second := from.of([]byte("one")), from.of([]byte("two"))
	if !bytes.Equal(hears.of([]byte("one")), first) || !bytes.Equal(hears.of([]byte("two")), second) {
		t.Fatal("it does not hear what is said")
	}
	for name, heard := range map[string][]byte{
		"other words": says().of([]byte("One")), "said again": hears.of([]byte("one")), "another key": newSeals(a, a, b, standby.A).of([]byte("one")),
		"another connection": newSeals(key, b, a, standby.A).of([]byte("one")), "the other way": newSeals(key, a, b, standby.B).of([]byte("one")),
	} {
		if bytes.Equal(heard, first) {
			t.Errorf("%s: taken", name)
		}
	}
}

// TestHello: who is not the other side of this pair is refused.
func TestHello(t *testing.T) {
	own := &hello{Protocol: protocol, Version: frame.Version, ID: "p", Side: "A", Nonce: make([]byte, 16)}
	for name, change := range map[string]func(h *hello){
		"":               func(*hello) {},
		frame.Remedy:     func(h *hello) { h.Version++ },
		"versions 5 and": func(h *hello) { h.Version = 5 },
		"of broker":      func(h *hello) { h.ID = "q" },
		"both sides":     func(h *hello) { h.Side = "A" },
		"nonce":          func(h *hello) { h.Nonce = nil },
		"a key of 3 byt": func(h *hello) { h.Key = []byte{1, 2, 3} },
	} {
		h := *own
		h.Side = "B"
		change(&h)
		heard, err := readHello(bufio.NewReader(bytes.NewReader(h.frame())))
		if err != nil {
			t.Fatal(err)
		}
		if err := heard.check(own); (err == nil) != (name == "") || err != nil && !strings.Contains(err.Error(), name) {
			t.Errorf("%q: %v", name, err)
		}
	}
}

// FuzzFrame: whatever comes on a line, nothing panics, and no more is made room for
// than has come.
func FuzzFrame(f *testing.F) {
	f.Add((&hello{Protocol: protocol}).frame())
	f.Add(appendFrame(nil, kindMessage, encoded(&standby.Ask{Life: 3})))
	f.Add([]byte{255, 255, 255, 255, 1})
	f.Fuzz(func(t *testing.T, b []byte) {
		kind, content, err := readFrame(bufio.NewReader(bytes.NewReader(b)), maxFrame)
		if err == nil && !bytes.HasPrefix(b, appendFrame(nil, kind, content)) {
			t.Errorf("%x is read as %d %x", b, kind, content)
		}
		if cap(content) > len(b)*4+2*readChunk {
			t.Errorf("%d bytes for %d", cap(content), len(b))
		}
		_, _ = readHello(bufio.NewReader(bytes.NewReader(b)))
	})
}

// TestFiles: how a side stands, its life and its key outlive the process; a file
// that is damaged is told.
func TestFiles(t *testing.T) {
	dir := t.TempDir()
	s, err := openState(dir)
	if err != nil {
		t.Fatal(err)
	}
	want := standby.State{Term: 7, Stands: standby.In, Floor: 9, Given: true}
	if err := s.save(want); err != nil {
		t.Fatal(err)
	}
	s.Close()
	if s, err = openState(dir); err != nil || s.stored != want {
		t.Fatalf("%+v, %v", s.stored, err)
	}
	s.Close()
	path := filepath.Join(dir, "standby.state")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	text[5] ^= 1
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := openState(dir); err == nil || !strings.Contains(err.Error(), path) {
		t.Errorf("a damaged file: %v", err)
	}

	last := uint64(0)
	for _, least := range []uint64{100, 50, 200} {
		life, err := nextLife(dir, least)
		if err != nil || life <= last || life < least {
			t.Errorf("life %d after %d, %v", life, last, err)
		}
		last = life
	}

	k, err := openKey(dir, standby.A)
	if err != nil || len(k.key) != keySize {
		t.Fatalf("key %x, %v", k.key, err)
	}
	if again, err := openKey(dir, standby.A); err != nil || !bytes.Equal(again.key, k.key) {
		t.Errorf("another key: %v", err)
	}
	if b, err := openKey(t.TempDir(), standby.B); err != nil || b.key != nil {
		t.Errorf("B has a key: %v", err)
	}
}

// TestQueue: what waits is bounded, and a queue that has ended lets nobody wait.
func TestQueue(t *testing.T) {
	var q queue
	q.init(10)
	if q.put([]byte("a")) {
		t.Error("it takes something without a connection")
	}
	q.begin()
	if !q.put(make([]byte, 8)) || q.put(make([]byte, 3)) || !q.put(make([]byte, 2)) {
		t.Error("not as much as may wait")
	}
	if n := len(q.take()); n != 2 {
		t.Errorf("%d taken", n)
	}
	q.put(make([]byte, 9))
	done := make(chan bool)
	go func() {
		q.awaitBelow(5)
		done <- q.put([]byte("b"))
	}()
	go func() { done <- q.take() != nil && q.take() == nil }()
	q.end()
	<-done
	<-done
}

// TestSaveWaits: while a side stores how it stands, nothing behind that is done, and
// nobody who has something to hand in waits.
func TestSaveWaits(t *testing.T) {
	p, role := newSide(t, standby.A, time.Second)
	disk := make(chan error)
	p.state.sync = func(*os.File) error { return <-disk }
	if err := p.Lose(); err != nil {
		t.Fatal(err)
	}
	p.input(&standby.Tick{})
	b := <-role.begun
	batch := b.Append(nil)
	if kept, _ := b.Kept(); batch < 2 || kept > 0 || b.Term(batch) > 0 || p.cfg.Store.Position().Number > 0 {
		t.Errorf("batch %d, kept %d; expected nothing to be stored or told before the term is", batch, kept)
	}
	disk <- nil // the term
	disk <- nil // that the store is not lost any more
	for kept, _ := b.Kept(); kept < batch; kept, _ = b.Kept() {
		<-b.Changed()
	}
	go p.input(&standby.FromOther{Line: standby.Outer, Message: &standby.Beat{Life: 1, Number: 1, Status: standby.Status{Term: 1000}}})
	disk <- nil // how it stands now
	<-role.begun
	if batch := b.Append(nil); batch <= p.cfg.Store.Position().Number {
		t.Errorf("a side that has stopped keeps batch %d", batch)
	}
}

// TestSigns: a side whose lock is held, as by a write that waits for the disk, says that it lives.
func TestSigns(t *testing.T) {
	p, _ := newSide(t, standby.A, time.Second)
	l := &line{}
	l.out.init(maxWaiting)
	l.out.begin()
	p.lines[standby.Inner].Store(l)
	p.turned()
	p.mu.Lock()
	defer p.mu.Unlock()
	go p.signs(t.Context(), 1)
	defer time.AfterFunc(p.patience(), func() { l.out.end() }).Stop()
	if len(l.out.take()) == 0 {
		t.Error("it is silent")
	}
}

// TestUnreadIsNoSilence: a side in step gives no verdict on a line that has brought something,
// however long its reader is held up.
func TestUnreadIsNoSilence(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux tells what is unread")
	}
	p, _ := newSide(t, standby.B, time.Microsecond) // so the line is silent already
	far, err := net.Dial("tcp", p.cfg.Inner.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer far.Close()
	near, err := p.cfg.Inner.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer near.Close()
	p.lines[standby.Inner].Store(&line{conn: near})
	p.m.Stands = standby.In
	if !p.drain() {
		t.Error("no turn though nothing has come")
	}
	if _, err := far.Write([]byte("ab")); err != nil {
		t.Fatal(err)
	}
	if _, err := near.Read(make([]byte, 1)); err != nil { // the other byte is there, too
		t.Fatal(err)
	}
	if p.drain() {
		t.Error("a turn before what has come is read")
	}
}

// TestBrokerHangs: the standby takes over from an active whose broker hangs, and that one
// is the standby when its broker goes on.
func TestBrokerHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := &memnet.Network{}
		addressA := network.FreeAddress()
		addressB := network.FreeAddress()
		a, roleA := runSimulatedSide(t, network, standby.A, addressA, addressB)
		b, roleB := runSimulatedSide(t, network, standby.B, addressB, addressA)
		settle := func() (ofA, ofB Status) {
			time.Sleep(2 * time.Second)
			ofA, _ = a.Status()
			ofB, _ = b.Status()
			return ofA, ofB
		}
		isInSync := func(a, b Status) bool { return a.Term == b.Term && a.Fresh && b.Fresh && a.Active != b.Active }

		before, other := settle()
		if !isInSync(before, other) {
			t.Fatalf("the pair is not in sync: %+v, %+v", before, other)
		}
		active := roleB
		if before.Active {
			active = roleA
		}
		active.hangs.Store(true)
		if ofA, ofB := settle(); !ofA.Active || !ofB.Active {
			t.Fatalf("the standby has not taken over: %+v, %+v", ofA, ofB)
		}
		active.hangs.Store(false)
		if ofA, ofB := settle(); !isInSync(ofA, ofB) || ofA.Active == before.Active {
			t.Errorf("the side that hung is not the standby: %+v, %+v", ofA, ofB)
		}
	})
}

// runSimulatedSide runs a side without an outer line until the test ends.
func runSimulatedSide(t *testing.T, network *memnet.Network, side standby.Side, own, other string) (*Pair, begins) {
	host := network.NewHost()
	inner, err := host.Listen(own)
	if err != nil {
		t.Fatal(err)
	}
	p, role := newSideWith(t, Config{Side: side, Inner: inner, OtherInner: other, OtherOuter: network.FreeAddress(), Heartbeat: 200 * time.Millisecond, Dial: host.Dial})
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { p.Run(t.Context()) })
	return p, role
}

// newSide makes a side that does not run, and knows no other.
func newSide(t *testing.T, side standby.Side, heartbeat time.Duration) (*Pair, begins) {
	return newSideWith(t, Config{Side: side, Inner: playertest.Listen(t), OtherInner: playertest.RefusingAddress(t), OtherOuter: playertest.RefusingAddress(t), Heartbeat: heartbeat})
}

// newSideWith adds a store and a role to a configuration.
func newSideWith(t *testing.T, c Config) (*Pair, begins) {
	dir := t.TempDir()
	store, err := store.Open(store.Config{Dir: dir, Broker: "p"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { store.Close() })
	t.Cleanup(func() { c.Inner.Close() })
	role := begins{make(chan *Begun, 100), new(atomic.Bool)}
	c.ID = "p"
	c.Dir = dir
	c.Store = store
	c.Restored = store.Restored()
	c.Role = role
	p, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Close() })
	return p, role
}

// begins is a Role that is told when it begins, and nil when it stops.
type begins struct {
	begun chan *Begun
	hangs *atomic.Bool
}

func (r begins) Restore(uint64, standby.Batch) {}
func (r begins) Replace(*store.Snapshot)       {}
func (r begins) Hangs() bool                   { return r.hangs.Load() }
func (r begins) Wanted(string)                 {}
func (r begins) Begin(b *Begun)                { r.begun <- b }
func (r begins) Stop()                         { r.begun <- nil }

// TestReference: a side that does not hear the other learns from the reference that its own
// outer line lives.
func TestReference(t *testing.T) {
	systemtest.Require(t)
	p, _ := newSide(t, standby.A, 200*time.Millisecond)
	reference, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer reference.Close()
	p.cfg.Reference = reference.Addr().String()
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { p.Run(t.Context()) })
	reference.(*net.TCPListener).SetDeadline(time.Now().Add(time.Minute))
	for asked := 1; ; asked++ {
		conn, err := reference.Accept()
		if err != nil {
			t.Fatal(err)
		}
		conn.Close()
		if now, _ := p.Status(); asked > 1 && now.Outer {
			return
		}
	}
}
