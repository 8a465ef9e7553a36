package bridge

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"

	"callboard/bridge/clientapi"
	"callboard/bridge/robots/why"
	"callboard/subscribe/protocol"
)

// why answers POST /api/why.
func (b *Bridge) why(ctx context.Context, body []byte, grant clientapi.Grant) (any, error) {
	l := b.life.Load()
	if l == nil {
		return nil, errors.New("this broker is not reading any robots")
	}
	var q why.Question
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&q); err != nil || decoder.More() {
		return nil, &protocol.Problem{Code: protocol.BadMessage, Message: `expected one object with the strings "robot" and "condition" and the list "devices"; only "robot" is required`}
	}
	if q.Robot == "" {
		return nil, &protocol.Problem{Code: protocol.BadMessage, Message: "robot is missing"}
	}
	answer, err := l.node.Why(ctx, q, grant)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(answer)
	return json.RawMessage(text), err
}
