package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/buffer"
)

// check looks for what must hold in every state of a broker.
func check(t interface {
	Helper()
	Fatalf(string, ...any)
}, b *Broker) {
	t.Helper()
	held := map[*api.Reading]bool{}
	var bytes int64
	if len(b.edge.order) != len(b.edge.sessions) {
		t.Fatalf("%d sessions in order, %d in all", len(b.edge.order), len(b.edge.sessions))
	}
	for i, s := range b.edge.order {
		if b.edge.sessions[s.client] != s || i > 0 && b.edge.order[i-1].client >= s.client {
			t.Fatalf("session %q is out of order", s.client)
		}
		var hash api.Hash
		for _, sub := range s.sorted() {
			hash = api.AddHash(hash, sub.Subscription.Hash())
		}
		if hash != s.hash {
			t.Fatalf("session %q: the hash of its set is not the sum of its subscriptions'", s.client)
		}
		for _, in := range s.inboxes {
			checkBuffer(t, b, in.sequence)
			for _, it := range in.buf.Items[in.buf.Head:] {
				if it.Reading != nil && !held[it.Reading] {
					held[it.Reading] = true
					bytes += int64(len(it.Reading.JSON))
				}
			}
			if e := b.source.entries[in.handle]; in.inbox != in || in.members != s.set || in.own && (e == nil || e.sequence != in.sequence || e.next != in.buf.Last+1) {
				t.Fatalf("key %v: its entry is %+v, its inbox %+v", in.key, e, in)
			}
		}
		if s.local != nil && (s.local.ended || !s.local.own || !slices.Contains(s.inboxes, s.local)) {
			t.Fatalf("session %q: its live key has no inbox", s.client)
		}
	}
	for h, e := range b.source.entries {
		if e.inbox == nil { // its edge is elsewhere
			checkBuffer(t, b, e.sequence)
			for _, it := range e.buf.Items[e.buf.Head:] {
				if it.Reading != nil && !held[it.Reading] {
					held[it.Reading] = true
					bytes += int64(len(it.Reading.JSON))
				}
			}
			if b.source.keys[e.key] != e || e.next != e.buf.Last+1 {
				t.Fatalf("entry %d, whose edge is elsewhere: next %d, last %d", h, e.next, e.buf.Last)
			}
			continue
		}
		if s := e.inbox.session; b.edge.sessions[s.client] != s || !slices.Contains(s.inboxes, e.inbox) {
			t.Fatalf("entry %d has no session", h)
		}
	}
	if want := recount(b, bytes); b.usage != want {
		t.Fatalf("the broker counts %+v; there are %+v", b.usage, want)
	}
	checkLimits(t, b)
	checkDirectory(t, b)
}

// recount sums up what the broker keeps, beside readings, by looking at all of it.
func recount(b *Broker, readings int64) usage {
	u := usage{Usage: buffer.Usage{Readings: readings}, sessions: int64(len(b.edge.sessions)), keys: int64(len(b.source.entries) + len(b.edge.far)), conns: int64(len(b.edge.conns))}
	set := func(s *set) {
		u.states += s.states
		for _, sub := range s.subs {
			u.count(sub.Subscription, 1)
		}
	}
	buffers := map[*buffer.Buffer]bool{}
	for _, s := range b.edge.order {
		set(s.set)
		for _, in := range s.inboxes {
			buffers[&in.buf] = true
			if in.far != nil {
				for i := range in.far.held {
					if it := &in.far.held[i]; it.Reading != nil {
						u.early += int64(api.ItemSize(it.Reading, it.Names))
					}
				}
			}
		}
	}
	for _, e := range b.source.entries {
		if e.inbox == nil {
			set(e.members)
		}
		buffers[&e.buf] = true
		for _, w := range e.early {
			u.early += int64(api.ItemSize(w.reading, w.names))
		}
	}
	for buf := range buffers {
		for i := buf.Head; i < len(buf.Items); i++ {
			if it := &buf.Items[i]; it.Reading != nil {
				u.Items++
				u.Own += int64(it.Own)
			}
		}
	}
	return u
}

// checkLimits: what could give way has given way.
func checkLimits(t interface {
	Helper()
	Fatalf(string, ...any)
}, b *Broker) {
	t.Helper()
	if limit, over := b.over(0); over && b.started && b.now >= b.strained && len(b.yielding()) > 0 {
		t.Fatalf("%v: %d bytes of memory (limit %d), %d of disk (limit %d), though something can give way", limit, b.usage.memory(), b.cfg.Memory, b.usage.disk(), b.cfg.Disk)
	}
}

// checkDirectory checks the invariants of the registry.
func checkDirectory(t interface {
	Helper()
	Fatalf(string, ...any)
}, b *Broker) {
	t.Helper()
	if err := b.registry.(interface{ Check() error }).Check(); err != nil {
		t.Fatalf("%v", err)
	}
}

func checkBuffer(t interface {
	Helper()
	Fatalf(string, ...any)
}, b *Broker, q *sequence) {
	t.Helper()
	buf := &q.buf
	var count, size, dead, sent, sentBytes int
	last := buf.Num
	for i := buf.Head; i < len(buf.Items); i++ {
		it := &buf.Items[i]
		if it.Dead() {
			dead++
			continue
		}
		if it.From <= last || it.To() < it.From || it.To() > buf.Last {
			t.Fatalf("key %v: item %d…%d after %d, last %d", q.key, it.From, it.To(), last, buf.Last)
		}
		last = it.To()
		if it.Gap() {
			continue
		}
		count++
		size += it.Size()
		if i < buf.Next {
			sent++
			sentBytes += it.Size()
		}
	}
	if count != buf.Count || size != buf.Bytes || dead != buf.Dead || sent != buf.Flight.Count || sentBytes != buf.Flight.Bytes {
		t.Fatalf("key %v: counts %d notifications, %d bytes, %d dead, %d (%d bytes) sent; there are %d, %d, %d, %d (%d)",
			q.key, buf.Count, buf.Bytes, buf.Dead, buf.Flight.Count, buf.Flight.Bytes, count, size, dead, sent, sentBytes)
	}
	if b.started && (count > b.cfg.Inbox.Count || size > b.cfg.Inbox.Bytes) {
		t.Fatalf("key %v: %d notifications, %d bytes: more than the limits", q.key, count, size)
	}
	if sent > b.edge.windowCount {
		t.Fatalf("key %v: %d notifications are sent, the window is %d", q.key, sent, b.edge.windowCount)
	}
	if free := buf.Head + buf.Dead; free > 64 && free > len(buf.Items)*3/4 {
		t.Fatalf("key %v: %d of %d places are free", q.key, free, len(buf.Items))
	}
	if len(buf.Newest) > 4*(count+b.cfg.Subscriptions) {
		t.Fatalf("key %v: %d devices remembered for %d notifications", q.key, len(buf.Newest), count)
	}
}
