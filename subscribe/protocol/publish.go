package protocol

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// OpPublish is the operation of a Publish.
const OpPublish = "publish"

// PublishWindow is how many unanswered readings a client may resend and still rely on
// the broker to drop the duplicates.
const PublishWindow = 256

// maxReadingTime is the end of the times that recordings can hold, in s.
const maxReadingTime = 1 << 32

// Publish is a reading that a client supplies.
type Publish struct {
	Op string `json:"op"`
	// ID asks for a Reply. A reading that repeats its publisher's ID is a duplicate.
	ID string `json:"id,omitempty"`
	// Publisher is the scope of ID. Default: the client's session.
	Publisher string `json:"publisher,omitempty"`
	Robot     string `json:"robot"`
	Interface string `json:"interface"` // laser, sonar, position, power or custom
	Index     int    `json:"index,omitempty"`
	// World places a new robot. Default: the only world, if there is just one.
	World string `json:"world,omitempty"`
	// Time is in s. Default: that of the robot's latest Player reading, else the broker's clock.
	Time    *float64        `json:"time,omitempty"`
	Reading json.RawMessage `json:"reading"`
}

// Validate checks everything but the fields of the reading. It returns nil if all is right.
func (p *Publish) Validate() *Invalid {
	i := firstInvalid(
		validLength("id", p.ID), validLength("publisher", p.Publisher), validLength("world", p.World),
		required("robot", p.Robot), validLength("robot", p.Robot), required("interface", p.Interface), validLength("interface", p.Interface),
		validChoice("interface", p.Interface, "laser", "sonar", "position", "power", "custom"),
	)
	switch {
	case i != nil:
	case p.Index < 0 || p.Index > 65535:
		i = &Invalid{Code: BadMessage, Field: "index", Message: fmt.Sprintf("%d; expected a whole number from 0 to 65535", p.Index)}
	case p.Time != nil && !(*p.Time >= 0 && *p.Time < maxReadingTime):
		i = &Invalid{Code: BadMessage, Field: "time", Message: fmt.Sprintf("%g; expected seconds, from 0 to below 2^32", *p.Time)}
	case len(p.Reading) == 0:
		i = &Invalid{Code: BadMessage, Field: "reading", Message: "missing; expected an object"}
	}
	return i.of(p.ID)
}

func validLength(field, value string) *Invalid {
	if len(value) <= MaxID {
		return nil
	}
	return &Invalid{Code: BadMessage, Field: field, Message: fmt.Sprintf("%d bytes; the limit is %d", len(value), MaxID)}
}

// publish decodes the object as a Publish.
func (o *object) publish() (*Publish, *Invalid) {
	m := &Publish{Op: OpPublish}
	return m, o.take(true, fields{
		"id": text(&m.ID), "publisher": text(&m.Publisher), "world": text(&m.World), "robot": text(&m.Robot), "interface": text(&m.Interface),
		"index": index(&m.Index), "time": pointer(&m.Time, number),
		"reading": func(field string, raw json.RawMessage) *Invalid {
			if raw[0] != '{' {
				return wrongType(field, raw, "an object")
			}
			m.Reading = bytes.Clone(raw)
			return nil
		},
	})
}

// RestoreInfinities reads Reading again from the CBOR message that p was decoded from, and
// writes infinities as 1e999 and -1e999. As null, a range of -Inf would lose its meaning.
func (p *Publish) RestoreInfinities(message []byte) {
	if !bytes.Contains(p.Reading, []byte("null")) {
		return
	}
	r := &cborReader{b: message, huge: true}
	r.item(0)
	members(r.out, func(name, value []byte) {
		if string(name) == "reading" {
			p.Reading = value
		}
	})
}
