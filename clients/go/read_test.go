package callboard

import (
	"context"
	"errors"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"callboard/subscribe/protocol"
)

func TestDecodeValue(t *testing.T) {
	if v, err := decodeValue[float64]([]byte("null")); err != nil || !math.IsNaN(v) {
		t.Errorf("null is %v, %v; expected NaN", v, err)
	}
	if v, err := decodeValue[[]float64]([]byte("[1,null]")); err != nil || len(v) != 2 || v[0] != 1 || !math.IsNaN(v[1]) {
		t.Errorf("[1,null] is %v, %v; expected 1 and NaN", v, err)
	}
	if v, err := decodeValue[float64]([]byte("true")); err == nil {
		t.Errorf("true is the number %v, expected an error", v)
	}
}

// TestWaitInHandler checks that a wait survives a queue that overflows behind its handler, and does not delay a close.
func TestWaitInHandler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFakeBroker(t)
		results := make(chan error, 100)
		var r *running
		r = start(t, f, Config{QueueCount: 2, Handle: func(e Event) {
			if _, is := e.(*Notification); is {
				results <- r.Sleep(context.Background(), "r0", time.Hour)
			}
		}})
		p := f.accept()
		p.welcome("session")
		p.send(notify("s1", 1, 0))
		wait := expect[protocol.Wait](p, protocol.OpWait)
		for seq := uint64(2); seq < 10; seq++ {
			p.send(notify("s1", seq, 0))
		}
		p.send(protocol.Reply{Op: protocol.OpReply, ID: wait.ID, OK: true, Result: protocol.WaitResult{Cursor: "c1", Done: true}})
		if err := <-results; err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		closedAt := time.Now()
		r.cancel()
		if err := <-results; !errors.Is(err, ErrClosed) || time.Since(closedAt) > 0 {
			t.Errorf("the second sleep ended with %v after %v, expected ErrClosed at once", err, time.Since(closedAt))
		}
	})
}
