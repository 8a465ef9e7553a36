package recording

import (
	"encoding/json"
	"fmt"
	"time"

	"callboard/internal/mcap"
	"callboard/player"
	"callboard/player/iface"
)

// Clip describes an MCAP file that a rule has cut around its events. Times in s are reading times.
type Clip struct {
	Rule   string    `json:"rule"`
	When   string    `json:"when"` // the rule's condition
	Robot  string    `json:"robot"`
	Events []float64 `json:"events"` // s, at which the rule became true; at least one
	// Notes say what the clip lacks, and why.
	Notes    []string `json:"notes,omitempty"`
	Commands int      `json:"commands,omitempty"`

	// Experiment is the Trial.Experiment of a clip from a simulated run, and Parameters are its Trial.Parameters.
	Experiment string         `json:"experiment,omitempty"`
	Parameters map[string]any `json:"parameters,omitempty"`

	Name     string    `json:"name"`              // of the file as it was written
	Happened time.Time `json:"happened,omitzero"` // the first event; zero if unknown
	Written  time.Time `json:"written"`
}

// The name of a clip's metadata record, and its only key.
const (
	clipMetadata = "callboard.clip"
	clipKey      = "json"
)

// Describe marks the file as a clip. Call it once, before Close.
func (w *MCAPWriter) Describe(c *Clip) error {
	return w.writeDescription("clip", clipMetadata, c)
}

// Clip returns the description of a clip. It returns nil for any other file.
func (f *File) Clip() (*Clip, error) {
	c, err := readMetadata[Clip](f, clipMetadata, "clip")
	if c != nil && len(c.Events) == 0 {
		return nil, fmt.Errorf("run: the clip description in %s has no event", f.name)
	}
	return c, err
}

const (
	commandSchema     = "callboard.Command"
	commandJSONSchema = `{"type":"object","title":"callboard.Command","description":"a command or request as it was sent to the robot","properties":{` +
		`"time":{"type":"number"},"name":{"type":"string"},"type":{"type":"integer"},"subtype":{"type":"integer"},` +
		`"payload":{"type":"object"},"body":{"type":"string","contentEncoding":"base64"}}}`
)

// command is a message on a device's command topic.
type command struct {
	Time    number          `json:"time"`           // s, of the robot's latest reading
	Name    string          `json:"name,omitempty"` // as in Player, such as VEL
	Type    player.Type     `json:"type"`
	Subtype uint8           `json:"subtype"`
	Payload json.RawMessage `json:"payload,omitempty"` // absent unless Body decodes to finite numbers
	Body    []byte          `json:"body"`
}

// WriteCommand writes a message that was sent to a robot, as JSON on a topic such as
// /r0/position2d/0/command. Readers skip it. logged may be zero.
func (w *MCAPWriter) WriteCommand(robot string, m player.Message, logged time.Time) error {
	c := command{Time: number(m.Timestamp), Type: m.Type, Subtype: m.Subtype, Body: append([]byte{}, m.Body...)}
	if form, ok := iface.Lookup(m.Interf, m.Type, m.Subtype); ok {
		c.Name = form.Name
		if payload := form.New(); !form.Empty() && form.Decode(m.Body, payload) == nil {
			c.Payload, _ = json.Marshal(payload) // Body has what JSON cannot hold
		}
	}
	text, err := json.Marshal(c)
	if err != nil {
		return &Unwritable{m.Header, err.Error()}
	}
	rec := &Record{Robot: robot, Header: m.Header, Logged: logged}
	name := topic(rec) + "/command"
	if w.shared[name] == nil {
		schema, err := w.schema(commandSchema, commandJSONSchema)
		if err != nil {
			return err
		}
		if w.shared[name], err = w.stream(mcap.Channel{Topic: name, SchemaID: schema, Encoding: "json", Group: groupDrawn}); err != nil {
			return err
		}
	}
	return w.put(w.shared[name], logTime(rec), nanoseconds(m.Timestamp), text)
}
