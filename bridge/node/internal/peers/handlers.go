package peers

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"callboard/bridge/clientapi"
	"callboard/subscribe/protocol"
)

// Scope is embedded in every question, beside the key of its feature. A question without
// such a key asks for List.
type Scope struct {
	List   string   `json:"list,omitempty"`
	Robots []string `json:"robots"`           // what the asker's token allows; null: all
	Queues []string `json:"queues,omitempty"` // likewise
	Token  string   `json:"token,omitempty"`
}

// MaySee reports whether a grant lets the clients of a token be seen: its own ones,
// or all if it is for all robots.
func MaySee(grant clientapi.Grant, owner string) bool {
	return grant.AllRobots() || grant.Token == owner
}

type handler struct {
	key    string
	answer func(ctx context.Context, body []byte) ([]byte, error)
}

// Handle registers the answer to questions that have a JSON key, before the broker runs. Earlier
// handlers take precedence. The key "" takes all questions that no other handler does.
func Handle[Q any](n *Network, key string, answer func(context.Context, *Q) ([]byte, error)) {
	HandleEncoded(n, key, func(ctx context.Context, body []byte) ([]byte, error) {
		var q Q
		if err := Decode(body, &q); err != nil {
			return nil, err
		}
		return answer(ctx, &q)
	})
}

// HandleEncoded is Handle for an answer that calls Decode itself.
func HandleEncoded(n *Network, key string, answer func(ctx context.Context, body []byte) ([]byte, error)) {
	n.handlers = append(n.handlers, handler{key, answer})
}

// Decode reads a question. Its error is meant for the asking broker.
func Decode(body []byte, question any) error {
	if err := json.Unmarshal(body, question); err != nil {
		return badQuestion(err)
	}
	return nil
}

// presence decodes whether a key has a value.
type presence bool

func (p *presence) UnmarshalJSON(value []byte) error {
	*p = string(value) != "null" && string(value) != `""`
	return nil
}

// Answer runs a question's handler. The asking broker has checked its client's rights.
func (n *Network) Answer(ctx context.Context, body []byte) ([]byte, error) {
	var keys map[string]presence
	if err := json.Unmarshal(body, &keys); err != nil {
		return nil, badQuestion(err)
	}
	at := slices.IndexFunc(n.handlers, func(h handler) bool { return h.key != "" && bool(keys[h.key]) })
	if at < 0 {
		at = slices.IndexFunc(n.handlers, func(h handler) bool { return h.key == "" })
	}
	if at < 0 {
		return nil, badQuestion(errors.New("unknown question"))
	}
	return n.handlers[at].answer(ctx, body)
}

func badQuestion(err error) error {
	return &protocol.Problem{Code: protocol.BadMessage, Message: "request from another broker: " + err.Error()}
}
