// Package memory keeps one record for each robot, of what its readings cannot restore. See DESIGN.md.
package memory

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"

	"callboard/bridge/robots/members"
	"callboard/subscribe/view"
)

// keyPrefix starts the key of a piece. Release 5e89527e preserves and ignores such keys.
const keyPrefix = "#record "

// pieceSize is the most characters of a text in one key. The store limits a key to 32 KiB.
const pieceSize = 4096

// Record is what is remembered of one robot.
type Record struct {
	Of        members.Local
	Forgotten bool // its world does not miss it until it is up again
	Sensors   []view.Source
	ROS       string            // its identity, as its source encodes it
	Parts     map[string]string // JSON, by name
}

// piece is a section of one of a record's Parts.
type piece struct {
	Of     members.Local `json:"of"`
	Part   string        `json:"part"` // "" stands for the ROS identity
	Offset int           `json:"offset,omitempty"`
	Text   string        `json:"text"`
}

// Keys encodes the record as keys without control characters. What release 5e89527e knows keeps
// that release's form, so that its standby can take over.
func (r Record) Keys() []string {
	keys := r.headerKeys()
	for name := range r.Parts {
		keys = append(keys, r.partKeys(name)...)
	}
	return keys
}

// hasSameHeader compares all fields but Parts.
func (r Record) hasSameHeader(other Record) bool {
	return r.Of == other.Of && r.Forgotten == other.Forgotten && r.ROS == other.ROS && slices.Equal(r.Sensors, other.Sensors)
}

// headerKeys encodes all fields but Parts.
func (r Record) headerKeys() (keys []string) {
	if r.Forgotten {
		keys = append(keys, members.Record{Forgotten: r.Of}.Key())
	}
	for _, sensor := range r.Sensors {
		keys = append(keys, members.Record{Sensor: members.Sensor{Of: r.Of, Source: sensor}}.Key())
	}
	for _, p := range split(r.Of, "", r.ROS) {
		keys = append(keys, members.Record{ROS: members.ROSRobot{Of: r.Of, Identity: p.Text, Offset: p.Offset}}.Key())
	}
	return keys
}

func (r Record) partKeys(name string) (keys []string) {
	for _, p := range split(r.Of, name, r.Parts[name]) {
		encoded, _ := json.Marshal(p) // strings and an integer
		keys = append(keys, keyPrefix+string(encoded))
	}
	return keys
}

func split(of members.Local, part, text string) (pieces []piece) {
	if text != "" && len(text) <= pieceSize && utf8.ValidString(text) {
		return []piece{{Of: of, Part: part, Text: text}}
	}
	for section := range slices.Chunk([]rune(text), pieceSize) {
		pieces = append(pieces, piece{Of: of, Part: part, Offset: len(pieces) * pieceSize, Text: string(section)})
	}
	return pieces
}

// fact is the content of one key.
type fact struct {
	piece
	key       string
	forgotten bool
	sensors   []view.Source
}

func parse(key string) (f fact, ok bool) {
	f.key = key
	if encoded, isPiece := strings.CutPrefix(key, keyPrefix); isPiece {
		err := json.Unmarshal([]byte(encoded), &f.piece)
		return f, err == nil && f.Of.Robot != ""
	}
	stored, _ := members.Parse(key) // any other key names no robot
	switch {
	case stored.Forgotten.Robot != "":
		f.Of = stored.Forgotten
		f.forgotten = true
	case stored.Sensor.Of.Robot != "":
		f.Of = stored.Sensor.Of
		f.sensors = []view.Source{stored.Sensor.Source}
	default:
		f.piece = piece{Of: stored.ROS.Of, Offset: stored.ROS.Offset, Text: stored.ROS.Identity}
	}
	return f, f.Of.Robot != ""
}

// RobotOf returns the name of the robot whose record has a stored key, or "".
func RobotOf(key string) string {
	if f, ok := parse(key); ok {
		return f.Of.Robot
	}
	return ""
}

// IsKey reports whether a stored key belongs to a record.
func IsKey(key string) bool { return RobotOf(key) != "" }

// Decode returns the entries of the records among stored keys.
func Decode(keys []string) (entries []*Entry) {
	var facts []fact
	for _, key := range slices.Compact(slices.Sorted(slices.Values(keys))) {
		if f, ok := parse(key); ok {
			facts = append(facts, f)
		}
	}
	slices.SortStableFunc(facts, func(a, b fact) int { return cmp.Compare(a.Offset, b.Offset) })
	byRobot := map[members.Local]*Entry{}
	for _, f := range facts {
		entry := byRobot[f.Of]
		if entry == nil {
			entry = &Entry{record: Record{Of: f.Of, Parts: map[string]string{}}, stored: map[string]bool{}}
			byRobot[f.Of] = entry
			entries = append(entries, entry)
		}
		entry.stored[f.key] = true
		entry.record.add(f)
	}
	return entries
}

func (r *Record) add(f fact) {
	r.Forgotten = r.Forgotten || f.forgotten
	r.Sensors = append(r.Sensors, f.sensors...)
	if f.Part == "" {
		r.ROS += f.Text
	} else {
		r.Parts[f.Part] += f.Text
	}
}
