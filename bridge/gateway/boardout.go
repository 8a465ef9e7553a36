package gateway

import (
	"errors"
	"log/slog"
	"regexp"
	"time"

	"callboard/player/iface"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// outbox takes what the broker sends a subscriber. Nothing here waits.
type outbox struct{ *subscriber }

// Notify tells a program that a condition of its has become true.
func (b outbox) Notify(n protocol.Notify, _ time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.acks[n.Source] = n.Seq
	defer b.signal()
	for i := range n.Subscriptions {
		m := &n.Subscriptions[i]
		w := b.asked[m.ID]
		if w == nil {
			continue
		}
		w.latest = newEntry(boardGroup, w.key, update(&n, m), n.Time)
		if b.backlog.add() {
			b.client.PublishEvent(boardAddr, iface.DataBlackboardUpdate, n.Time, w.latest, b.matchLeft)
		} else {
			b.client.ReportOverflow(1)
		}
	}
}

// matchLeft is called when the server has sent or dropped a match.
func (b outbox) matchLeft(err error) {
	b.backlog.remove(err)
	b.signal()
}

// update is what a program is told: who, when and what.
func update(n *protocol.Notify, m *protocol.Matched) string {
	text := protocol.AppendText([]byte(`{"robot":`), n.Robot)
	text = protocol.AppendFloat(append(text, `,"time":`...), n.Time)
	values := n.Reading
	if m.Values != nil {
		values = m.Values
	}
	text = append(text, `,"values":`...)
	if values == nil {
		text = append(text, "{}"...)
	} else {
		text = append(text, protocol.JSON(values)...)
	}
	return string(append(text, '}'))
}

// NotifySoon is Notify: there is nothing that could be written together.
func (b outbox) NotifySoon(n protocol.Notify, decoded time.Time) { b.Notify(n, decoded) }

// Flush has nothing to write.
func (b outbox) Flush() {}

// Send answers the program's requests, and logs what Player's protocol cannot carry.
func (b outbox) Send(m any) {
	switch m := m.(type) {
	case *protocol.Subscribed:
		b.mu.Lock()
		defer b.mu.Unlock()
		w := b.asked[m.ID]
		if w == nil {
			return
		}
		w.renewing = false
		if !w.taken {
			w.taken = true
			if m.Warning != "" {
				b.log.Warn("the condition of a Player program has a warning", slog.String("condition", w.key), slog.String("warning", m.Warning))
			}
			for _, c := range w.calls {
				c.Ack(w.entry())
			}
			w.calls = nil
		}
	case *protocol.Error:
		if m.ID == "" {
			b.log.Warn("the broker has refused a request for a Player program", slog.String("error", m.Message))
			b.refuseRenewals(m.Message)
		}
		if !b.logRunFailure(m) {
			b.refuse(m.ID, m.Message)
		}
	case *protocol.Blind:
		b.recordBlindness(m)
	case *protocol.Gap:
		b.recordGap(m)
	}
}

// logRunFailure reports whether m is about a condition that failed on a reading. The broker
// keeps such a condition.
func (b outbox) logRunFailure(m *protocol.Error) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	w := b.asked[m.ID]
	running := w != nil && w.taken && !w.renewing
	if !running || m.Code != protocol.BadCondition {
		return false
	}
	b.log.Warn("the condition of a Player program has failed on a reading", slog.String("condition", w.key), slog.String("error", m.Message))
	return true
}

// recordGap counts the notifications that the broker has lost. A gap without an end counts as one.
func (b outbox) recordGap(m *protocol.Gap) {
	b.mu.Lock()
	defer b.mu.Unlock()
	count := 1
	if m.To != nil {
		count = int(*m.To - m.From + 1)
		b.acks[m.Source] = *m.To
	}
	b.backlog.addLoss(errors.New("gap at the broker: "+m.Why), count)
	b.client.ReportOverflow(count)
	b.signal()
}

// Close says that the broker has ended the connection. The conditions that it had taken are
// renewed on another one.
func (b outbox) Close(code protocol.Code, reason string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, w := range b.asked {
		if !w.taken {
			b.logRefusal(w.key, reason)
			b.forget(w)
		}
	}
	if len(b.asked) > 0 {
		b.log.Warn("the conditions of a Player program are interrupted; matches may be lost",
			slog.Any("code", code), slog.String("reason", reason))
	}
	b.closed = true
	b.signal()
}

// names finds what a condition may name: laser.min, prev.position.x.
var names = regexp.MustCompile(`\b(?:prev\.)?([a-z_0-9]+)\.([a-z_0-9]+)\b`)

// maxValues is how many values a program is told.
const maxValues = 64

// namedIn returns the values that a condition names, under their names: they are
// what a program is told. Of one that names none it is told the whole reading.
func namedIn(condition string) map[string]string {
	var out map[string]string
	for _, m := range names.FindAllStringSubmatch(condition, -1) {
		if !scalar(m[1], m[2]) || len(out) == maxValues {
			continue
		}
		if out == nil {
			out = map[string]string{}
		}
		out[m[0]] = m[0]
	}
	return out
}

// scalar reports whether conditions know a field of a kind of reading that is one
// value.
func scalar(kind, field string) bool {
	for k := range view.Kind(view.NumKinds) {
		if k.String() != kind {
			continue
		}
		for _, f := range k.Fields() {
			if f.Name == field {
				return f.Floats == nil && f.Texts == nil
			}
		}
	}
	return false
}
