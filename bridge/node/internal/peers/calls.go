package peers

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/drive/sender"
	"callboard/bridge/link/sendqueue"
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// Limits of questions.
const (
	ListTime     = 2 * time.Second  // how long other brokers have to tell what they know
	AnswerTime   = 10 * time.Second // and to carry out a command that names no lifetime
	MaxAnswering = 1024             // questions of other brokers that are answered at a time
	holdReserve  = 4096             // further ones; see admits
)

// IsUrgent reports whether a body is that of an urgent question, or of its answer.
func IsUrgent(body []byte) bool { return len(body) > 0 && body[0] == sendqueue.UrgentMark }

func markUrgent(body []byte) []byte { return append([]byte{sendqueue.UrgentMark}, body...) }

// trimMark returns an answer without the mark that made it urgent.
func trimMark(body []byte) []byte {
	if rest, isCommand := bytes.CutPrefix(body, []byte(sendqueue.CommandMark)); isCommand {
		return rest
	}
	return bytes.TrimPrefix(body, []byte{sendqueue.UrgentMark})
}

// barrier is a question that may have to follow the advertisements and subscriptions that were sent
// before it, even on a congested link. Its answer then does too.
type barrier interface{ IsBarrier() bool }

func markBarrier(body []byte) []byte { return append([]byte{sendqueue.BarrierMark}, body...) }

// Ask has another broker answer a question, the one that reads the robot if none is named, and
// waits for it.
func (n *Network) Ask(ctx context.Context, to api.BrokerID, robot string, q any) (json.RawMessage, error) {
	return n.call(ctx, to, robot, q, markOf(q))
}

// AskUrgently is Ask for a question that a stop may depend on. It overtakes all but other such questions.
func (n *Network) AskUrgently(ctx context.Context, to api.BrokerID, robot string, q any) (json.RawMessage, error) {
	return n.call(ctx, to, robot, q, string(sendqueue.UrgentMark))
}

// SendCommand is AskUrgently for a command to a robot. The links on its route keep their queues short for a while.
func (n *Network) SendCommand(ctx context.Context, to api.BrokerID, robot string, q any) (json.RawMessage, error) {
	return n.call(ctx, to, robot, q, sendqueue.CommandMark)
}

// ClearRoute is AskUrgently, and pauses the backlogs of the links on the route until AskOnClearRoute.
func (n *Network) ClearRoute(ctx context.Context, to api.BrokerID, q any) (json.RawMessage, error) {
	return n.call(ctx, to, "", q, sendqueue.PauseMark)
}

// AskOnClearRoute is AskUrgently, and ends the pause of ClearRoute.
func (n *Network) AskOnClearRoute(ctx context.Context, to api.BrokerID, q any) (json.RawMessage, error) {
	return n.call(ctx, to, "", q, sendqueue.ResumeMark)
}

// markOf returns what precedes a question that is not urgent.
func markOf(q any) string {
	if b, mayBe := q.(barrier); mayBe && b.IsBarrier() {
		return string(sendqueue.BarrierMark)
	}
	return ""
}

func (n *Network) call(ctx context.Context, to api.BrokerID, robot string, q any, mark string) (json.RawMessage, error) {
	body, err := json.Marshal(q)
	if err != nil {
		return nil, fmt.Errorf("encoding a request to another broker: %w", err)
	}
	body = append([]byte(mark), body...)
	until := n.Now() + api.Instant(AnswerTime/time.Microsecond)
	if deadline, ok := ctx.Deadline(); ok {
		until = api.Instant(n.Clock.MicroAt(deadline))
	}
	number := n.lastCall.Add(1)
	answered := make(chan *api.Answered, 1)
	n.calls.Store(number, answered)
	defer n.calls.Delete(number)
	if err := n.Post(ctx, &api.Ask{Call: number, To: to, Robot: robot, Body: body, Until: until}, IsUrgent(body)); err != nil {
		return nil, err
	}
	select {
	case a := <-answered:
		if a.Code != "" {
			return nil, &protocol.Problem{Code: a.Code, Message: a.Message}
		}
		return trimMark(a.Body), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Answered hands an answer to who waits for it.
func (n *Network) Answered(a *api.Answered) {
	if waiting, ok := n.calls.LoadAndDelete(a.Call); ok {
		waiting.(chan *api.Answered) <- a // holds one, and gets one
	}
}

// Asked answers a question of another broker, beside the broker's goroutine.
func (n *Network) Asked(a *api.Asked) {
	if !admits(int(n.answering.Add(1)), a.Body) {
		n.answering.Add(-1)
		n.Enqueue(&api.Answer{From: a.From, Call: a.Call, Code: protocol.Overloaded, Message: "broker " + string(n.ID) + " has too many pending requests"})
		return
	}
	n.Running.Go(func() {
		defer n.answering.Add(-1)
		ctx, cancel := context.WithTimeout(n.Lifetime, time.Duration(a.Left)*time.Microsecond)
		defer cancel()
		answer := &api.Answer{From: a.From, Call: a.Call}
		var err error
		if answer.Body, err = n.Answer(ctx, a.Body); err != nil {
			problem := protocol.ProblemOf(err)
			answer.Body = nil
			answer.Code = problem.Code
			answer.Message = problem.Message
		}
		if bytes.HasPrefix(a.Body, []byte(sendqueue.CommandMark)) {
			answer.Body = append([]byte(sendqueue.CommandMark), answer.Body...)
		} else if IsUrgent(a.Body) {
			answer.Body = markUrgent(answer.Body)
		} else if bytes.HasPrefix(a.Body, []byte{sendqueue.BarrierMark}) {
			answer.Body = markBarrier(answer.Body)
		}
		_ = n.Post(n.Lifetime, answer, IsUrgent(a.Body)) // a node that ends answers nothing
	})
}

// admits reports whether there is room for a question. Holds and patterns that start no motion have a reserve.
func admits(pending int, body []byte) bool {
	if pending <= MaxAnswering {
		return true
	}
	var q struct{ Command protocol.Command }
	if pending > MaxAnswering+holdReserve || json.Unmarshal(body, &q) != nil {
		return false
	}
	isMotion := q.Command.Name == "velocity" && !expiry.MotionOf(sender.Sender{}, q.Command).Halts()
	return q.Command.Name == protocol.CommandHold || q.Command.HasPattern() && !isMotion
}
