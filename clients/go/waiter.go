package callboard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"math"
	"time"

	"callboard/subscribe/protocol"
)

var errNoBroker = errors.New("the timeout has passed, and no broker is connected")

// waiter is the client's side of one wait: it fetches the matches in batches.
type waiter struct {
	client   *Client
	request  protocol.Wait // with the last cursor
	deadline time.Time     // from which it needs a broker; zero without a timeout
	first    *inquiry      // nil until it has begun
	warnings warningLog
}

// waitMessage leaves out the empty condition of a sleep or an end.
type waitMessage struct {
	protocol.Wait
	Condition string `json:"condition,omitempty"`
}

// waitBatch is a result whose matches keep their text.
type waitBatch struct {
	protocol.WaitResult
	Matches []json.RawMessage `json:"matches"`
}

// matches yields the matches of a wait, and ends it at the broker however the loop is left.
func (c *Client) matches(ctx context.Context, request protocol.Wait) iter.Seq2[Notification, error] {
	return func(yield func(Notification, error) bool) {
		w := &waiter{client: c, request: request}
		w.request.Name = fmt.Sprintf("%s-%d", c.lease.name, c.lastWait.Add(1))
		err := w.run(ctx, func(match Notification) bool { return yield(match, nil) })
		if err != nil {
			yield(Notification{}, err)
		}
	}
}

func (w *waiter) run(ctx context.Context, yield func(Notification) bool) error {
	check := stampWait(w.request, requestPrefix, 1)
	if err := invalidOption(check.Validate()); err != nil {
		return err
	}
	defer w.end()
	w.setDeadline(w.request.Timeout)
	for {
		batch, err := w.fetch(ctx)
		if err != nil {
			return err
		}
		matchedAt := time.Now().Add(-toDuration(batch.Age))
		for _, text := range batch.Matches {
			if err := ctx.Err(); err != nil {
				return err
			}
			match, err := decodeNotification(incoming{text: text})
			if err != nil {
				return fmt.Errorf("callboard: the broker's match is malformed: %w", err)
			}
			if !w.request.Once && w.request.Keep != protocol.KeepLatest {
				w.client.warnIfLate(time.Since(matchedAt))
			}
			if !yield(*match) {
				return nil
			}
		}
		if batch.Done {
			return nil
		}
	}
}

// fetch asks for the next batch.
func (w *waiter) fetch(ctx context.Context) (waitBatch, error) {
	if err := ctx.Err(); err != nil {
		return waitBatch{}, err
	}
	q, err := w.send(w.request)
	if err != nil {
		return waitBatch{}, err
	}
	if w.first == nil {
		w.first = q
	}
	text, err := w.client.awaitInquiry(ctx, q, w.deadline)
	if err != nil {
		return waitBatch{}, w.explain(err)
	}
	batch, err := decodeResult[waitBatch](text)
	if err != nil {
		return waitBatch{}, err
	}
	w.request.Cursor = batch.Cursor
	w.setDeadline(batch.Left)
	w.warnings.add(w.client.log, batch.Warnings)
	return batch, nil
}

// explain gives errNoBroker its code.
func (w *waiter) explain(err error) error {
	switch {
	case !errors.Is(err, errNoBroker):
		return err
	case w.request.Once:
		return &Error{Code: protocol.CodeTimeout, Message: err.Error()}
	}
	return &Error{Code: protocol.Unavailable, Message: err.Error()}
}

func (w *waiter) setDeadline(secondsLeft *float64) {
	if secondsLeft != nil {
		w.deadline = time.Now().Add(toDuration(*secondsLeft))
	}
}

// end ends the wait if a broker may know of it, and does not wait for the reply.
func (w *waiter) end() {
	w.client.mu.Lock()
	isKnown := w.first != nil && w.first.wasSent
	w.client.mu.Unlock()
	if isKnown {
		w.send(protocol.Wait{Name: w.request.Name, Cursor: w.request.Cursor, End: true}) // a close ends it too
	}
}

func (w *waiter) send(request protocol.Wait) (*inquiry, error) {
	return w.client.startInquiry(func(id string, attachment uint64) any {
		return waitMessage{Wait: stampWait(request, id, attachment), Condition: request.Condition}
	})
}

func stampWait(request protocol.Wait, id string, attachment uint64) protocol.Wait {
	request.Op = protocol.OpWait
	request.ID = id
	request.Attachment = attachment
	return request
}

// toDuration converts a broker's seconds, without overflow.
func toDuration(seconds float64) time.Duration {
	return time.Duration(min(seconds, math.MaxInt32) * float64(time.Second))
}
