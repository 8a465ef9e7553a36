package protocol

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

// The requests behind the libraries' read, wait_until, watch and sleep.
const (
	OpRead = "read"
	OpWait = "wait"
)

// The error codes of a Read or a Wait.
const (
	CodeBlind       Code = "blind"       // an input is missing
	CodeInterrupted Code = "interrupted" // the program's velocity was ended for it
	CodeLost        Code = "lost"        // a match may be missing
	CodeTimeout     Code = "timeout"     // no match came in time
	CodeEnded       Code = "ended"       // the run is over
)

// WaitID is the subscription's ID in the matches of a wait.
const WaitID = "wait"

// maxWaitName is in bytes. It leaves room for a prefix in a client ID.
const maxWaitName = 128

// Read asks for the present values of expressions.
type Read struct {
	Op     string            `json:"op"`
	ID     string            `json:"id"`
	Robot  string            `json:"robot"`
	Select map[string]string `json:"select"`
}

// ReadResult answers a Read.
type ReadResult struct {
	Time     float64         `json:"time"`   // s, of the step
	Values   json.RawMessage `json:"values"` // an object
	Warnings []string        `json:"warnings,omitempty"`
}

// Wait asks for the next matches of a wait, and begins that if it has no Cursor. The ID of its
// Subscription is that of the request. Without a condition, it only waits for its Timeout.
type Wait struct {
	Op string `json:"op"`
	Subscription
	Name       string   `json:"name"`
	Attachment uint64   `json:"attachment"`
	Cursor     string   `json:"cursor,omitempty"`  // of the last WaitResult
	Timeout    *float64 `json:"timeout,omitempty"` // s of the robot's time
	Once       bool     `json:"once,omitempty"`
	AllowBlind bool     `json:"allow_blind,omitempty"`
	End        bool     `json:"end,omitempty"`
}

// WaitResult answers a Wait.
type WaitResult struct {
	Cursor   string   `json:"cursor"`
	Matches  []Notify `json:"matches,omitempty"`
	Age      float64  `json:"age,omitempty"` // s for which the first match has waited for the request
	Warnings []string `json:"warnings,omitempty"`
	Left     *float64 `json:"left,omitempty"` // s of the timeout
	Done     bool     `json:"done,omitempty"`
}

// ListReplay is the List whose result is a Replay.
const ListReplay = "replay"

// The states of a Replay.
const (
	ReplayNone    = "none" // no robot has a device yet
	ReplayLive    = "live" // a robot is not replayed
	ReplayPlaying = "playing"
	ReplayEnded   = "ended"
)

// Replay says whether a client's robots are replayed, and how far.
type Replay struct {
	State string            `json:"state"`
	Last  map[string]uint64 `json:"last,omitempty"` // by source, once it has ended
}

func (o *object) readRequest() (any, *Invalid) {
	m := &Read{Op: OpRead}
	return m, o.take(true, fields{"id": text(&m.ID), "robot": text(&m.Robot), "select": textMap(&m.Select)})
}

func (o *object) waitRequest() (any, *Invalid) {
	m := &Wait{Op: OpWait}
	known := fields{
		"name": text(&m.Name), "attachment": count(&m.Attachment), "cursor": text(&m.Cursor), "timeout": pointer(&m.Timeout, number),
		"once": truth(&m.Once), "allow_blind": truth(&m.AllowBlind), "end": truth(&m.End),
	}
	maps.Copy(known, subscriptionFields(&m.Subscription))
	return m, o.take(true, known)
}

// Validate checks all but the expressions.
func (m *Read) Validate() *Invalid {
	if i := firstInvalid(validID(m.ID), required("robot", m.Robot), validSelect(m.Select)); i != nil {
		return i
	}
	if IsPattern(m.Robot) {
		return &Invalid{Code: BadMessage, Field: "robot", Message: fmt.Sprintf("%s is a pattern; expected one robot's name", quote(m.Robot))}
	}
	if len(m.Select) == 0 {
		return &Invalid{Code: BadMessage, Field: "select", Message: "missing or empty; expected an object of expressions"}
	}
	return nil
}

// Validate checks all but the expressions and the cursor.
func (m *Wait) Validate() *Invalid {
	if i := firstInvalid(m.Subscription.Validate(), required("name", m.Name)); i != nil {
		return i
	}
	switch {
	case len(m.Name) > maxWaitName:
		return &Invalid{Code: BadMessage, Field: "name", Message: fmt.Sprintf("%d bytes; the limit is %d", len(m.Name), maxWaitName)}
	case m.Attachment == 0:
		return &Invalid{Code: BadMessage, Field: "attachment", Message: "missing or 0; expected a number from 1"}
	case m.Condition == "" && !m.End && (m.Timeout == nil || m.Once):
		return required("condition", m.Condition)
	case m.Timeout != nil:
		return validSeconds("timeout", *m.Timeout)
	}
	return nil
}

// Names reports whether the wait names a robot exactly.
func (m *Wait) Names(robot string) bool { return slices.Contains(m.Robots, robot) }
