package waits

import (
	"encoding/base64"
	"encoding/json"

	"callboard/subscribe/protocol"
)

// cursor is the part of a wait that its client keeps.
type cursor struct {
	Session string            `json:"session"`
	Num     map[string]uint64 `json:"num"`             // by source, the last number that the client has been given
	Terms   map[string]uint64 `json:"terms,omitempty"` // by the ID of a pair, the highest in which it has served the wait

	Seen    protocol.Versions `json:"seen"`               // of robot events
	HasRead map[string]bool   `json:"has_read,omitempty"` // the named robots that are known to have sent a reading
	Clock   clock             `json:"clock"`
}

func (c *cursor) text() string {
	return base64.RawURLEncoding.EncodeToString(protocol.AppendJSON(nil, c))
}

// parseCursor returns the cursor of a new wait for "".
func parseCursor(text string) (c cursor, err error) {
	if text != "" {
		var encoded []byte
		if encoded, err = base64.RawURLEncoding.DecodeString(text); err != nil || json.Unmarshal(encoded, &c) != nil {
			return c, fail(protocol.BadMessage, "`cursor`: expected that of the wait's last reply")
		}
	}
	c.Num = orEmpty(c.Num)
	c.Terms = orEmpty(c.Terms)
	c.Seen = orEmpty(c.Seen)
	c.HasRead = orEmpty(c.HasRead)
	return c, nil
}

// addSource names a source, as each hello must from then on.
func (c *cursor) addSource(source string) {
	if _, isNamed := c.Num[source]; !isNamed && source != "" {
		c.Num[source] = 0
	}
}

func (c *cursor) noteTerm(broker string, term uint64) {
	if term > c.Terms[broker] {
		c.Terms[broker] = term
	}
}

func orEmpty[V any](m map[string]V) map[string]V {
	if m == nil {
		return map[string]V{}
	}
	return m
}
