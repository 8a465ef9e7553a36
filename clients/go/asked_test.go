package callboard

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"callboard/subscribe/protocol"
)

// A program may change a body once Request has returned, also if that is still to be
// written.
func TestBodyIsLetGo(t *testing.T) {
	c, conn := idle(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	body := json.RawMessage(`"before"`)
	if _, err := c.Request(ctx, Request{Queue: "q", Body: body}); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	copy(body, `"behind"`)
	if text := conn.outbox[0].asked.written(nil); !strings.Contains(string(text), `"body":"before"`) {
		t.Errorf("written: %s", text)
	}
}

// Tasks that no broker answers end at their own times, in whatever order they came.
func TestOverdue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := idle(t)
		began, ended := time.Now(), make(chan time.Duration)
		for _, ttl := range []time.Duration{time.Minute, time.Second, time.Hour} {
			go func() {
				var problem *Error
				if _, err := c.Request(t.Context(), Request{Queue: "q", TTL: ttl}); !errors.As(err, &problem) || problem.Code != protocol.Unavailable {
					t.Error(err)
				}
				ended <- time.Since(began) - graceTTL
			}()
			synctest.Wait()
		}
		for _, want := range []time.Duration{time.Second, time.Minute, time.Hour} {
			if got := <-ended; got != want {
				t.Errorf("ended after %v and the grace, expected %v", got, want)
			}
		}
	})
}

// An error of the broker finds its request, whoever has chosen the key.
func TestErrorOfARequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, conn := idle(t)
		for i, key := range []string{"", "mine"} {
			ended := make(chan error)
			go func() {
				_, err := c.Request(t.Context(), Request{Queue: "q", Key: key})
				ended <- err
			}()
			synctest.Wait()
			c.takeError(conn, protocol.Error{ID: conn.outbox[i].asked.id, Code: protocol.BadMessage})
			if problem, _ := errors.AsType[*Error](<-ended); problem == nil || problem.Code != protocol.BadMessage {
				t.Errorf("key %q: %v", key, problem)
			}
		}
	})
}

// Handlers that wait hold up no other, and each has the deadline of its task.
func TestHandlersBesideEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := idle(t)
		began, ended := time.Now(), make(chan time.Duration, 3)
		s, err := c.ServeMany("q", 3, func(ctx context.Context, _ *Task) (any, error) {
			<-ctx.Done()
			ended <- time.Since(began)
			return nil, ctx.Err()
		})
		if err != nil {
			t.Fatal(err)
		}
		c.mu.Lock()
		for i, name := range []string{"a", "b", "c"} {
			c.takeTask(protocol.Task{ID: s.id, Task: name, Left: float64(3 - i)})
		}
		c.hands["b"].ctx.cancel() // before its handler has asked
		c.mu.Unlock()
		for _, want := range []time.Duration{0, time.Second, 3 * time.Second} {
			if got := <-ended; got != want {
				t.Errorf("a handler ended after %v, expected %v", got, want)
			}
		}
		c.working.Wait()
	})
}
