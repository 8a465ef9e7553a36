package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"callboard/bridge/clientapi"
	"callboard/bridge/node/internal/peers"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

type readQuestion struct {
	peers.Scope
	Read protocol.Read `json:"read"`
}

type clockQuestion struct {
	peers.Scope
	Robot string `json:"robot_clock"`
}

// Read implements clientapi.ReadBroker.
func (n *Node) Read(ctx context.Context, grant clientapi.Grant, m protocol.Read) (result protocol.ReadResult, err error) {
	x, problem := n.config.Matcher.NewReader(m.Select, grant.Robots)
	if problem != nil {
		return result, problem
	}
	if spec := x.Subscription(); spec != nil {
		return result, &clientapi.NeedsSubscription{Subscription: *spec}
	}
	if !n.peers.IsLinked() || n.peers.Reads(m.Robot) {
		return n.robots.Read(ctx, m.Robot, x)
	}
	ctx, cancel := context.WithTimeout(ctx, peers.AnswerTime)
	defer cancel()
	err = n.askReader(ctx, m.Robot, &readQuestion{Read: m, Scope: peers.Scope{Robots: grant.Robots}}, &result)
	if err != nil && protocol.ProblemOf(err).Code == protocol.Unavailable {
		err = &protocol.Problem{Code: protocol.CodeBlind, Message: fmt.Sprintf("cannot read %s: %s", m.Robot, protocol.ProblemOf(err).Message)}
	}
	return result, err
}

// RobotClock implements clientapi.ReadBroker.
func (n *Node) RobotClock(ctx context.Context, robot string) (clock subscribe.RobotClock, err error) {
	if !n.peers.IsLinked() || n.peers.Reads(robot) {
		return n.robots.Clock(robot)
	}
	ctx, cancel := context.WithTimeout(ctx, peers.ListTime)
	defer cancel()
	err = n.askReader(ctx, robot, &clockQuestion{Robot: robot}, &clock)
	return clock, err
}

// askReader asks the broker that reads a robot, ahead of its notifications.
func (n *Node) askReader(ctx context.Context, robot string, question, answer any) error {
	body, err := n.peers.AskUrgently(ctx, "", robot, question)
	if errors.Is(err, context.DeadlineExceeded) {
		return &protocol.Problem{Code: protocol.Unavailable, Message: "its broker did not answer in time"}
	}
	if err != nil {
		return err
	}
	return json.Unmarshal(body, answer)
}

func (n *Node) answerRead(ctx context.Context, q *readQuestion) ([]byte, error) {
	x, problem := n.config.Matcher.NewReader(q.Read.Select, q.Robots)
	if problem != nil {
		return nil, problem
	}
	result, err := n.robots.Read(ctx, q.Read.Robot, x)
	if err != nil {
		return nil, err
	}
	return json.Marshal(result)
}

func (n *Node) answerClock(_ context.Context, q *clockQuestion) ([]byte, error) {
	clock, err := n.robots.Clock(q.Robot)
	if err != nil {
		return nil, err
	}
	return json.Marshal(clock)
}
