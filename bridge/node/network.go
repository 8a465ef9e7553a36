package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"callboard/bridge/attach"
	"callboard/bridge/internal/blind"
	"callboard/bridge/overlay"
	"callboard/subscribe/protocol"
)

// question is what brokers ask each other, in JSON: a command, a list or the time.
type question struct {
	Command *envelope `json:"command,omitempty"`
	Clock   string    `json:"clock,omitempty"` // a nonce for the clockAnswer
	List    string    `json:"list,omitempty"`
	Robots  []string  `json:"robots"`           // what the asker's token allows; null: all
	Queues  []string  `json:"queues,omitempty"` // likewise
	Token   string    `json:"token,omitempty"`

	Supplies *blind.Cursor `json:"supplies,omitempty"` // asks for the blind.Changes after it, instead of List
	Skips    bool          `json:"skips,omitempty"`    // with Supplies: the asker knows blind.Robot.Skips
}

// answer carries out what another broker asks for. It has checked the rights
// of who asked there.
func (n *Node) answer(ctx context.Context, q *question) ([]byte, error) {
	if q.Clock != "" {
		return json.Marshal(clockAnswer{Nonce: q.Clock, Clock: n.clockID(), Time: n.clockAt(time.Now())})
	}
	if q.Supplies != nil {
		return n.answerSupplies(ctx, *q.Supplies, q.Skips)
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
	return nil, errors.New("unknown question")
}

// Command carries a command to a robot of this broker, or by the broker that
// reads it. What has no lifetime of its own waits for the other broker so
// long as for one of this.
func (n *Node) Command(ctx context.Context, grant attach.Grant, m protocol.Command) (any, error) {
	if m.Name == protocol.CommandForget {
		return n.members.Forget(ctx, grant, m)
	}
	e := n.wrap(ctx, m)
	n.acceptOnce(grant, e)
	if m.HasPattern() {
		return n.commandPattern(ctx, grant, e)
	}
	if m.Name == protocol.CommandHold {
		defer n.orders.AwaitExchange(ctx)
	}
	if !n.peers.IsLinked() || n.peers.Reads(m.Robot) {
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

func (n *Node) askBroker(ctx context.Context, to overlay.BrokerID, robot string, q question) (json.RawMessage, error) {
	if q.Command != nil || q.Clock != "" {
		return n.peers.AskUrgently(ctx, to, robot, q)
	}
	return n.peers.Ask(ctx, to, robot, q)
}
