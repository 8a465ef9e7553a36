// Package memory keeps one record for each robot, of what its readings cannot restore. See DESIGN.md.
package memory

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/members"
	"callboard/internal/sorting"
	"callboard/subscribe/view"
)

// Record is what is remembered of one robot.
type Record struct {
	Of        members.Local     `json:"-"`
	Forgotten bool              `json:"forgotten,omitempty"` // its world does not miss it until it is up again
	Sensors   []view.Source     `json:"sensors,omitempty"`
	ROS       string            `json:"ros,omitempty"` // its identity, as its source encodes it
	Parts     map[string]string `json:"-"`             // JSON, by name
}

// partKey identifies a value of api.SpaceRecords, by its JSON. The part "" is the JSON of the Record itself.
type partKey struct {
	Of   members.Local `json:"of"`
	Part string        `json:"part,omitempty"`
}

// Values returns the record as it is stored.
func (r Record) Values() api.Values {
	values := api.Values{}
	if !r.hasSameHeader(Record{Of: r.Of}) {
		values[api.EncodeValue(partKey{Of: r.Of})] = api.EncodeValue(r)
	}
	for name, text := range r.Parts {
		if text != "" {
			values[api.EncodeValue(partKey{Of: r.Of, Part: name})] = text
		}
	}
	return values
}

// hasSameHeader compares all fields but Parts.
func (r Record) hasSameHeader(other Record) bool {
	return r.Of == other.Of && r.Forgotten == other.Forgotten && r.ROS == other.ROS && slices.Equal(r.Sensors, other.Sensors)
}

// RobotOf returns the name of the robot whose record has a stored key, or "" if the key is invalid.
func RobotOf(key string) string {
	var part partKey
	if json.Unmarshal([]byte(key), &part) != nil {
		return ""
	}
	return part.Of.Robot
}

// Decode returns the entries of the records in stored values. The error names the values that it cannot read.
func Decode(values api.Values) (entries []*Entry, unread error) {
	byRobot := map[members.Local]*Entry{}
	for _, key := range sorting.Keys(values) {
		var part partKey
		if err := json.Unmarshal([]byte(key), &part); err != nil {
			unread = errors.Join(unread, fmt.Errorf("key %q: %w", key, err))
			continue
		}
		entry := byRobot[part.Of]
		if entry == nil {
			entry = &Entry{record: Record{Of: part.Of, Parts: map[string]string{}}, stored: api.Values{}}
			byRobot[part.Of] = entry
			entries = append(entries, entry)
		}
		entry.stored[key] = values[key]
		if part.Part != "" {
			entry.record.Parts[part.Part] = values[key]
		} else if err := json.Unmarshal([]byte(values[key]), &entry.record); err != nil {
			unread = errors.Join(unread, fmt.Errorf("value %q: %w", key, err))
		}
	}
	return entries, unread
}
