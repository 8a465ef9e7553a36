package server

import (
	"callboard/player"
	"callboard/player/iface"
)

// annotation is one immutable version of a device's annotation. Each reading
// points to the version that applies to it, and the queue sends that version when
// it sends the reading. Dropping or replacing readings cannot separate the two.
type annotation struct {
	addr  player.Addr
	value player.Annotation
}

// Annotate sets the annotation for the readings of dev that are published from
// now on. Only clients that opened dev with iface.WantAnnotations receive it: a new
// correction or lag with the next reading, any other change at once. Calls for one device
// must not overlap. A Publisher that is not a Server's gets it if it has an Annotate method.
func Annotate(pub Publisher, dev player.Addr, a player.Annotation) {
	p, ok := pub.(publisher)
	if !ok {
		if other, ok := pub.(interface {
			Annotate(player.Addr, player.Annotation)
		}); ok {
			other.Annotate(dev, a)
		}
		return
	}
	d := p.s.device(dev)
	if d == nil {
		return
	}
	var old player.Annotation
	if current := d.annotation.Load(); current != nil {
		old = current.value
	}
	if old == a {
		return
	}
	next := &annotation{d.addr, a}
	d.annotation.Store(next)
	if old.Correction, old.Replayed, old.Lag = a.Correction, a.Replayed, a.Lag; old == a {
		return
	}
	m := next.message()
	defer m.release()
	for _, sub := range d.subscribers() {
		if sub.annotated {
			sub.conn.deliver(sub, m)
		}
	}
}

// message encodes the annotation; the caller holds the result. It is queued as a
// reading, because no client waits for it and the queue must stay bounded.
func (a *annotation) message() *message {
	h := player.Header{Addr: a.addr, Type: player.Data, Subtype: iface.SubtypeAnnotation}
	m := newMessage(h)
	m.raw = iface.AppendAnnotation(m.raw[:0], h, a.value)
	m.annotation, m.isAnnotation = a, true
	return m
}

// sendAnnotation queues the current annotation of a device, which need not be open, as a reply.
func (c *conn) sendAnnotation(dev *device) {
	current := dev.annotation.Load()
	if current == nil {
		return
	}
	h := player.Header{Addr: dev.addr, Type: player.Ack, Subtype: iface.SubtypeAnnotation}
	m := newMessage(h)
	defer m.release()
	m.raw = iface.AppendAnnotation(m.raw[:0], h, current.value)
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.over {
		c.push(m, 1)
	}
}

// sentAnnotations holds the version that a client received last, for each device
// whose annotations it wants.
type sentAnnotations map[uint32]*annotation

// appendBefore appends the annotation that the client needs before m, if any.
func (s sentAnnotations) appendBefore(dst []*message, m *message) []*message {
	a := m.annotation
	if a == nil {
		return dst
	}
	key := deviceKey(a.addr.Interf, a.addr.Index)
	if sent, wanted := s[key]; !wanted || sent == a {
		return dst
	}
	s[key] = a
	if m.isAnnotation {
		return dst
	}
	return append(dst, a.message())
}

// Announce sends the annotation of a topic that Provide has added to all connected clients.
// Use it only on a server whose clients are Callboard's, because others do not expect it.
func Announce(pub Publisher, dev player.Addr) {
	p, ok := pub.(publisher)
	if !ok {
		return
	}
	d := p.s.device(dev)
	if d == nil {
		return
	}
	p.s.mu.Lock()
	defer p.s.mu.Unlock()
	for c := range p.s.conns {
		c.sendAnnotation(d)
		c.mu.Lock()
		c.signal()
		c.mu.Unlock()
	}
}
