package node

import (
	"context"
	"encoding/json"
	"errors"

	"callboard/bridge/internal/blind"
	"callboard/bridge/overlay"
)

// question is what brokers ask each other, in JSON: a command, a list or the time.
type question struct {
	List   string   `json:"list,omitempty"`
	Robots []string `json:"robots"`           // what the asker's token allows; null: all
	Queues []string `json:"queues,omitempty"` // likewise
	Token  string   `json:"token,omitempty"`

	Supplies *blind.Cursor `json:"supplies,omitempty"` // asks for the blind.Changes after it, instead of List
	Skips    bool          `json:"skips,omitempty"`    // with Supplies: the asker knows blind.Robot.Skips
}

// answer carries out what another broker asks for. It has checked the rights
// of who asked there.
func (n *Node) answer(ctx context.Context, q *question) ([]byte, error) {
	if q.Supplies != nil {
		return n.answerSupplies(ctx, *q.Supplies, q.Skips)
	}
	return nil, errors.New("unknown question")
}

func (n *Node) askBroker(ctx context.Context, to overlay.BrokerID, robot string, q question) (json.RawMessage, error) {
	return n.peers.Ask(ctx, to, robot, q)
}
