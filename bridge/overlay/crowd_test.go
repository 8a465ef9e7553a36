package overlay

import (
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/buffer"
)

// An inbox is crowded from more than half of its limits until a quarter, and
// no longer when it is gone.
func TestCrowded(t *testing.T) {
	b := &Broker{step: &step{cfg: api.Config{Inbox: api.Limits{Count: 8, Bytes: 1 << 20}}}}
	q := &sequence{buf: buffer.New(&buffer.Usage{}, 0)}
	push := func(n int) {
		for range n {
			seq := q.buf.Last + 1
			q.buf.Push(seq, &api.Reading{}, &buffer.Content{}, 0)
			b.note(q)
		}
	}
	expect := func(when string, want int) {
		t.Helper()
		if got := b.Crowded(); got != want {
			t.Errorf("%s: %d are crowded, expected %d", when, got, want)
		}
	}
	push(4)
	expect("half full", 0)
	push(1)
	expect("more than half full", 1)
	push(2)
	expect("fuller", 1)
	q.buf.Drop(4)
	expect("3 of 8 left", 1)
	q.buf.Drop(5)
	expect("2 of 8 left", 0)
	push(4)
	expect("again", 1)
	q.buf.Free()
	expect("it is gone", 0)
	b.cfg.Inbox.Bytes = api.ItemOverhead
	q.buf.Push(q.buf.Last+1, &api.Reading{}, &buffer.Content{}, 0)
	b.note(q)
	expect("more than half of the bytes", 1)
}
