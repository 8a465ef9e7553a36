package node

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"callboard/bridge/attach"
	"callboard/bridge/internal/blind"
	"callboard/bridge/internal/hosting"
	"callboard/bridge/overlay"
	"callboard/bridge/why"
	"callboard/subscribe/protocol"
)

const (
	listTime     = 2 * time.Second  // how long other brokers have to tell what they know
	answerTime   = 10 * time.Second // and to carry out a command that names no lifetime
	maxAnswering = 1024             // questions of other brokers that are answered at a time
	holdReserve  = 4096             // further ones; see admits
)

// question is what brokers ask each other, in JSON: a command, a list or the time.
type question struct {
	Command *envelope `json:"command,omitempty"`
	Clock   string    `json:"clock,omitempty"` // a nonce for the clockAnswer
	Plan    string    `json:"plan,omitempty"`  // a world whose floor plan is wanted
	List    string    `json:"list,omitempty"`
	Robots  []string  `json:"robots"`           // what the asker's token allows; null: all
	Queues  []string  `json:"queues,omitempty"` // likewise
	Token   string    `json:"token,omitempty"`

	Why        *why.Question     `json:"why,omitempty"`
	Orders     *orderNews        `json:"orders,omitempty"`
	Publishing *hosting.Question `json:"publishing,omitempty"`
	Members    *membersQuestion  `json:"members,omitempty"`
	Supplies   *blind.Cursor     `json:"supplies,omitempty"` // asks for the blind.Changes after it, instead of List
	Skips      bool              `json:"skips,omitempty"`    // with Supplies: the asker knows blind.Robot.Skips
}

// askBroker has another broker answer a question, the one that reads the robot if
// none is named, and waits for it.
func (n *Node) askBroker(ctx context.Context, to overlay.BrokerID, robot string, q question) (json.RawMessage, error) {
	body, err := json.Marshal(q)
	if err != nil {
		return nil, fmt.Errorf("encoding a request to another broker: %w", err)
	}
	if q.isUrgent() {
		body = markUrgent(body)
	}
	until := n.instant() + overlay.Instant(answerTime/time.Microsecond)
	if deadline, ok := ctx.Deadline(); ok {
		until = overlay.Instant(n.config.Clock.MicroAt(deadline))
	}
	number, answered := n.lastCall.Add(1), make(chan *overlay.Answered, 1)
	n.calls.Store(number, answered)
	defer n.calls.Delete(number)
	if err := n.post(ctx, item{in: &overlay.Ask{Call: number, To: to, Robot: robot, Body: body, Until: until}}, isUrgent(body)); err != nil {
		return nil, err
	}
	select {
	case a := <-answered:
		if a.Code != "" {
			return nil, &protocol.Problem{Code: a.Code, Message: a.Message}
		}
		return bytes.TrimPrefix(a.Body, []byte{urgentMark}), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// answered hands an answer to who waits for it.
func (n *Node) answered(a *overlay.Answered) {
	if waiting, ok := n.calls.LoadAndDelete(a.Call); ok {
		waiting.(chan *overlay.Answered) <- a // holds one, and gets one
	}
}

// asked answers a question of another broker, beside the broker's goroutine.
func (n *Node) asked(a *overlay.Asked) {
	if !admits(int(n.answering.Add(1)), a.Body) {
		n.answering.Add(-1)
		n.queue.must(item{in: &overlay.Answer{From: a.From, Call: a.Call, Code: protocol.Overloaded, Message: "broker " + string(n.config.Overlay.ID) + " has too many pending requests"}})
		return
	}
	n.running.Go(func() {
		defer n.answering.Add(-1)
		ctx, cancel := context.WithTimeout(n.asking, time.Duration(a.Left)*time.Microsecond)
		defer cancel()
		answer := &overlay.Answer{From: a.From, Call: a.Call}
		var err error
		if answer.Body, err = n.answer(ctx, a.Body); err != nil {
			answer.Body, answer.Code, answer.Message = nil, protocol.Unavailable, err.Error()
			if p := (*protocol.Problem)(nil); errors.As(err, &p) {
				answer.Code, answer.Message = p.Code, p.Message
			}
		}
		if isUrgent(a.Body) {
			answer.Body = markUrgent(answer.Body)
		}
		_ = n.post(n.asking, item{in: answer}, isUrgent(a.Body)) // a node that ends answers nothing
	})
}

// admits reports whether there is room for a question. Holds and patterns have a reserve.
func admits(pending int, body []byte) bool {
	if pending <= maxAnswering {
		return true
	}
	var q struct{ Command protocol.Command }
	if pending > maxAnswering+holdReserve || json.Unmarshal(body, &q) != nil {
		return false
	}
	return q.Command.Name == protocol.CommandHold || q.Command.HasPattern()
}

// refused takes what has become of a robot's name in the network.
func (n *Node) refused(r *overlay.RobotRefused) {
	defer n.supplies.events.Add(1)
	n.names.Store(r.Robot, r)
	switch {
	case r.Fleet: // the fleet tells of what moves
		if !r.Refused {
			n.names.Delete(r.Robot)
		}
	case r.Refused:
		n.log.Error("robot refused: another broker reads one of the same name; give one of them another name", "robot", r.Robot, "broker", r.Holder)
	case r.Rival != "":
		n.log.Warn("another broker's robot was refused because a robot here has the same name", "robot", r.Robot, "broker", r.Rival)
	default:
		n.names.Delete(r.Robot)
		n.log.Info("robot accepted: no other broker has its name now", "robot", r.Robot)
	}
}

// name returns what has become of a robot's name; nil if no other broker has it.
func (n *Node) name(robot string) *overlay.RobotRefused {
	if r, ok := n.names.Load(robot); ok {
		return r.(*overlay.RobotRefused)
	}
	return nil
}

// reads reports whether a robot of that name is one of this broker, and in force.
func (n *Node) reads(robot string) bool {
	r := n.name(robot)
	return n.robots.Reads(robot) && (r == nil || !r.Refused)
}

// answer carries out what another broker asks for. It has checked the rights
// of who asked there.
func (n *Node) answer(ctx context.Context, body []byte) ([]byte, error) {
	var q question
	if err := json.Unmarshal(body, &q); err != nil {
		return nil, &protocol.Problem{Code: protocol.BadMessage, Message: "request from another broker: " + err.Error()}
	}
	if q.Clock != "" {
		return json.Marshal(clockAnswer{Nonce: q.Clock, Clock: n.clockID(), Time: n.clockAt(time.Now())})
	}
	if q.Why != nil {
		return n.answerWhy(ctx, q)
	}
	if q.Orders != nil {
		return n.answerOrders(q.Orders)
	}
	if q.Plan != "" {
		return n.answerPlan(q.Plan)
	}
	if q.Members != nil {
		return n.answerMembers(ctx, q.Members)
	}
	if q.Supplies != nil {
		return n.answerSupplies(ctx, *q.Supplies, q.Skips)
	}
	if q.Publishing != nil {
		result, err := n.hosting.Answer(ctx, q.Publishing)
		if err != nil {
			return nil, err
		}
		return json.Marshal(result)
	}
	if q.Command != nil && q.Command.HasPattern() {
		part, err := n.answerPattern(ctx, attach.Grant{Robots: q.Robots}, *q.Command)
		if err != nil {
			return nil, err
		}
		return json.Marshal(part)
	}
	if q.Command != nil {
		result, err := n.deliverNamed(ctx, q.Command)
		return protocol.Object(result), err
	}
	list, err := n.listHere(ctx, q.List, attach.Grant{Robots: q.Robots, Token: q.Token, Queues: q.Queues})
	return protocol.AppendJSON(nil, list), err
}

// Command carries a command to a robot of this broker, or by the broker that
// reads it. What has no lifetime of its own waits for the other broker so
// long as for one of this.
func (n *Node) Command(ctx context.Context, grant attach.Grant, m protocol.Command) (any, error) {
	if m.Name == protocol.CommandForget {
		return n.forget(ctx, grant, m)
	}
	e := n.wrap(ctx, m)
	n.acceptOnce(grant, e)
	if m.HasPattern() {
		return n.commandPattern(ctx, grant, e)
	}
	if m.Name == protocol.CommandHold {
		defer n.awaitExchange(ctx)
	}
	if !n.networked() || n.reads(m.Robot) {
		return n.deliverNamed(ctx, e)
	}
	if lifetime, limited := m.Lifetime(); limited && !e.Sender.Release && time.Since(e.Ticket.Issued) >= lifetime {
		return nil, e.dropped(errExpired.Error())
	}
	result, err := n.forwardCommand(ctx, "", grant, e)
	if p := (*protocol.Problem)(nil); errors.As(err, &p) && protocol.PredatesHolds(p.Code, p.Message) {
		return n.substituteForHold(ctx, "", grant, *e)
	}
	if p := (*protocol.Problem)(nil); m.Name == protocol.CommandHold && errors.As(err, &p) && strings.HasSuffix(p.Message, "is unreachable") {
		return nil, &protocol.Problem{Code: p.Code, Message: p.Message + ", so the hold was not delivered; a hold on a pattern would reach it when it returns"}
	}
	if err == nil && m.Reason != "" && !protocol.IsLockedOut(result) {
		return withWarnings(result, protocol.NoLockout), nil
	}
	return result, err
}

// forwardCommand sends a command to a broker, by default the one that reads the robot.
func (n *Node) forwardCommand(ctx context.Context, to overlay.BrokerID, grant attach.Grant, e *envelope) (any, error) {
	m := e.Command
	wait := e.answerTime()
	within, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	body, err := n.askBroker(within, to, m.Robot, question{Command: e, Robots: grant.Robots, Token: grant.Token})
	switch {
	case err == nil && len(body) > 0 && string(body) != "null":
		if !json.Valid(protocol.JSON(body)) {
			return nil, fmt.Errorf("the answer of the broker that reads %s is not JSON", m.Robot)
		}
		return body, nil
	case errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil:
		return nil, &protocol.Problem{Code: protocol.Unavailable, Message: fmt.Sprintf("the broker that reads %s did not answer within %v; the command may have been executed", m.Robot, wait)}
	}
	return nil, err
}

// listElsewhere asks all brokers in reach for a list of theirs. Of those that
// do not answer failed tells.
func listElsewhere[T any](ctx context.Context, n *Node, what string, grant attach.Grant, failed func(overlay.BrokerID, error)) ([]T, error) {
	if !n.networked() {
		return nil, nil
	}
	var others []overlay.BrokerID
	if err := n.ask(ctx, func() { others = n.broker.Reachable() }); err != nil {
		return nil, err
	}
	within, cancel := context.WithTimeout(ctx, listTime)
	defer cancel()
	type answer struct {
		from overlay.BrokerID
		list []T
		err  error
	}
	answers := make(chan answer, len(others))
	for _, id := range others {
		go func() {
			a := answer{from: id}
			var body json.RawMessage
			if body, a.err = n.askBroker(within, id, "", question{List: what, Robots: grant.Robots, Token: grant.Token, Queues: grant.Queues}); a.err == nil {
				a.err = json.Unmarshal(body, &a.list)
			}
			answers <- a
		}()
	}
	var all []answer
	for range others {
		all = append(all, <-answers)
	}
	slices.SortFunc(all, func(a, b answer) int { return cmp.Compare(a.from, b.from) })
	var list []T
	for _, a := range all {
		if a.err != nil && failed != nil {
			failed(a.from, a.err)
		}
		list = append(list, a.list...)
	}
	return list, ctx.Err()
}
