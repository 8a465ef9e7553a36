package callboardv1

import (
	"bytes"
	"context"
	"encoding/json"
	"iter"

	"callboard/bridge/clientapi"
	"callboard/subscribe/protocol"
)

// stepConn is a connection whose client may advance a simulation.
type stepConn interface {
	Step(ctx context.Context, commands iter.Seq2[protocol.Command, error]) error
}

// stepRefusal is how protocol.Decode refuses a step that is otherwise a well-formed message.
var _, stepRefusal = protocol.Decode([]byte(`{"op":"step"}`))

func isStep(invalid *protocol.Invalid) bool {
	return invalid != nil && invalid.Message == stepRefusal.Message
}

// step holds the undecoded commands of a step message.
type step []json.RawMessage

// decodeStep decodes a message for which isStep is true.
func decodeStep(text []byte) (any, *protocol.Invalid) {
	var m struct {
		Commands json.RawMessage `json:"commands"`
	}
	var s step
	if protocol.Unmarshal(text, &m) != nil || m.Commands != nil && json.Unmarshal(m.Commands, &s) != nil {
		return nil, &protocol.Invalid{Code: protocol.BadMessage, Field: "commands", Message: "expected a list of commands"}
	}
	return s, nil
}

// commands decodes each entry as a command message, so that it meets the same checks.
func (s step) commands(yield func(protocol.Command, error) bool) {
	var text []byte
	for _, entry := range s {
		fields, ok := bytes.CutPrefix(entry, []byte("{"))
		if !ok {
			if !yield(protocol.Command{}, badMessage("a command of a step is not an object; expected one with robot and name")) {
				return
			}
			continue
		}
		text = append(text[:0], `{"op":"command","id":"step"`...)
		if bytes.TrimSpace(fields)[0] != '}' {
			text = append(text, ',')
		}
		text = append(text, fields...)
		if !yield(decodeEntry(text)) {
			return
		}
	}
}

func (c *client) sendStepped(to clientapi.Messages, m *protocol.Stepped) {
	if c.cbor {
		to.End(protocol.AppendCBOR(to.Begin(true), protocol.AppendJSON(nil, m)))
	} else {
		to.End(protocol.AppendJSON(to.Begin(false), m))
	}
}

func decodeEntry(text []byte) (protocol.Command, error) {
	m, invalid := protocol.DecodeUTF8(text)
	switch {
	case invalid != nil && (invalid.Field == "op" || invalid.Field == "id"), invalid == nil && m.(*protocol.Command).Key != "":
		return protocol.Command{}, badMessage("a command of a step has op, id or key; expected these only in a command message")
	case invalid != nil:
		return protocol.Command{}, problemOf(invalid)
	}
	return *m.(*protocol.Command), nil
}
