package callboardv1

import (
	"bytes"
	"context"
	"encoding/json"

	"callboard/subscribe/protocol"
)

type refusalConn interface {
	NoteRefusedReading(context.Context, *protocol.Publish)
}

// noteMalformed reports a malformed message that may be a reading, because it outdates the last one.
func (c *client) noteMalformed(ctx context.Context, message, text []byte) {
	conn, takesRefusals := c.conn.(refusalConn)
	if !takesRefusals || !bytes.Contains(message, []byte(protocol.OpPublish)) {
		return
	}
	var head struct {
		Op, Robot, Interface string
		Index                int
	}
	err := json.Unmarshal(text, &head)
	switch {
	case head.Op != "" && head.Op != protocol.OpPublish:
	case err != nil:
		conn.NoteRefusedReading(ctx, &protocol.Publish{})
	default:
		conn.NoteRefusedReading(ctx, &protocol.Publish{Robot: head.Robot, Interface: head.Interface, Index: head.Index})
	}
}
