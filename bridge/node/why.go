package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"callboard/bridge/clientapi"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/robots/why"
	"callboard/subscribe/protocol"
)

type whyQuestion struct {
	peers.Scope
	Why why.Question `json:"why"`
}

// whyAnswer is what another broker answers to a why.Question. A refusal keeps its position this way.
type whyAnswer struct {
	Answer  *why.Answer       `json:"answer,omitempty"`
	Refusal *protocol.Problem `json:"refusal,omitempty"`
}

// Why answers a question about a robot of any broker.
func (n *Node) Why(ctx context.Context, q why.Question, grant clientapi.Grant) (why.Answer, error) {
	if !grant.Allows(q.Robot) {
		return why.Answer{}, &protocol.Problem{Code: protocol.Forbidden, Message: fmt.Sprintf("the token does not allow robot %q", q.Robot)}
	}
	ctx, cancel := context.WithTimeout(ctx, peers.ListTime)
	defer cancel()
	if !n.peers.IsLinked() || n.peers.Reads(q.Robot) {
		return explainOwn(ctx, n.robots, n.hosting, n.peers, q, grant.Robots)
	}
	body, err := n.peers.Ask(ctx, "", q.Robot, &whyQuestion{Why: q, Scope: peers.Scope{Robots: grant.Robots, Token: grant.Token}})
	if errors.Is(err, context.DeadlineExceeded) {
		return why.Answer{}, &protocol.Problem{Code: protocol.Unavailable, Message: fmt.Sprintf("the broker that reads %s did not answer within %v", q.Robot, peers.ListTime)}
	}
	if isAwaited(n.robots, q.Robot, err) {
		return explainAwaited(q.Robot), nil
	}
	if err != nil {
		return why.Answer{}, err
	}
	var reply whyAnswer
	if err := json.Unmarshal(body, &reply); err != nil || reply.Answer == nil && reply.Refusal == nil {
		return why.Answer{}, fmt.Errorf("the answer of the broker that reads %s is not an explanation", q.Robot)
	}
	if reply.Refusal != nil {
		return why.Answer{}, reply.Refusal
	}
	return *reply.Answer, nil
}

func (n *Node) answerWhy(ctx context.Context, q *whyQuestion) ([]byte, error) {
	answer, err := explainOwn(ctx, n.robots, n.hosting, n.peers, q.Why, q.Robots)
	if refusal, ok := errors.AsType[*protocol.Problem](err); ok {
		return json.Marshal(whyAnswer{Refusal: refusal})
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(whyAnswer{Answer: &answer})
}
