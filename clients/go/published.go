package callboard

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"unicode/utf8"

	"callboard/subscribe/protocol"
)

// Reading is a reading to publish.
type Reading struct {
	Robot     string `json:"robot"`
	Interface string `json:"interface"` // custom (the default), laser, sonar, position or power
	Index     int    `json:"index"`
	// World places a new robot. Default: the only world, if there is just one.
	World string `json:"world,omitempty"`
	// Time is in s. Default: that of the robot's latest Player reading, else the broker's clock.
	Time *float64 `json:"time"`
	// Fields are named as in notifications. NaN and +Inf are sent as null. -Inf is an error.
	Fields map[string]any `json:"reading"`
}

// encode returns the publish message.
func (r Reading) encode(id, publisher string) (text []byte, err error) {
	fields := make(map[string]json.RawMessage, len(r.Fields))
	for name, value := range r.Fields {
		if fields[name], err = encodeField(value); err != nil {
			return nil, &Error{Code: protocol.BadMessage, Message: fmt.Sprintf("reading.%s: %v", name, err)}
		}
	}
	m := protocol.Publish{
		Op: protocol.OpPublish, ID: id, Publisher: publisher,
		Robot: r.Robot, Interface: cmp.Or(r.Interface, "custom"), Index: r.Index, Time: r.Time, World: r.World,
	}
	if m.Reading, err = json.Marshal(fields); err != nil {
		return nil, err
	}
	if invalid := m.Validate(); invalid != nil {
		return nil, &Error{Code: invalid.Code, Message: invalid.Field + ": " + invalid.Message}
	}
	if text, err = json.Marshal(m); err == nil && len(text) > protocol.MaxMessage {
		return nil, &Error{Code: protocol.BadMessage, Message: fmt.Sprintf("the message is %d bytes, the limit is %d", len(text), protocol.MaxMessage)}
	}
	return text, err
}

func encodeField(value any) ([]byte, error) {
	switch v := value.(type) {
	case float64:
		return appendFloat(nil, v)
	case float32:
		return appendFloat(nil, v)
	case Floats:
		return encodeFloats(v)
	case []float64:
		return encodeFloats(v)
	case []float32:
		return encodeFloats(v)
	}
	text, err := json.Marshal(value)
	if err == nil && !utf8.Valid(text) { // raw JSON; the broker would disconnect at every resend
		return nil, errors.New("invalid UTF-8")
	}
	return text, err
}

func encodeFloats[F float32 | float64](values []F) (text []byte, err error) {
	text = append(text, '[')
	for i, v := range values {
		if i > 0 {
			text = append(text, ',')
		}
		if text, err = appendFloat(text, v); err != nil {
			return nil, err
		}
	}
	return append(text, ']'), nil
}

func appendFloat[F float32 | float64](text []byte, v F) ([]byte, error) {
	switch f := float64(v); {
	case math.IsInf(f, -1): // null would turn a range that is too close into max_range
		return nil, errors.New("negative infinity cannot be published")
	case math.IsInf(f, 1), math.IsNaN(f):
		return append(text, "null"...), nil
	}
	return fmt.Append(text, v), nil
}

// Custom is a published reading with fields of the publisher's choice, and "time" and
// "index". A value is a float64, bool or string. A number that is not finite is NaN.
type Custom map[string]any

// Custom returns the reading if it is a Custom.
func (n *Notification) Custom() (r Custom, ok bool) {
	if n.Interface != "custom" || json.Unmarshal(n.Reading, &r) != nil {
		return nil, false
	}
	for name, value := range r {
		if value == nil {
			r[name] = math.NaN()
		}
	}
	return r, r != nil
}
