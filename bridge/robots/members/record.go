// Package members describes what a broker remembers of robots across restarts, and decides how
// long it does. It is pure. See DESIGN.md.
package members

import (
	"encoding/json"
	"strings"

	"callboard/subscribe/view"
)

// keyPrefix starts the key of a record. Release b60bbd7c preserves and ignores such keys, as long
// as they have no tabs.
const keyPrefix = "#member "

// Record is one stored fact. One of its fields is set.
type Record struct {
	Member    Member   `json:"member,omitzero"`
	Route     Route    `json:"route,omitempty"`
	Sensor    Sensor   `json:"sensor,omitzero"`
	ROS       ROSRobot `json:"ros,omitzero"`
	Forgotten Local    `json:"forgotten,omitzero"` // a robot that its world does not miss until it is up again
}

// Member is a robot of another broker, in one world.
type Member struct {
	Robot   string `json:"robot"`
	World   string `json:"world,omitempty"`
	Broker  string `json:"broker"`
	HasPose bool   `json:"has_pose,omitempty"`
}

// Local identifies a robot of this broker by its configuration.
type Local struct {
	Robot   string `json:"robot"`
	World   string `json:"world,omitempty"`
	Address string `json:"address"`           // of its Player server
	Devices string `json:"devices,omitempty"` // its patterns, separated by spaces
}

// Sensor is a sensor that a real robot has had.
type Sensor struct {
	Of     Local       `json:"of"`
	Source view.Source `json:"source"`
}

// Key encodes the whole record. The result has no control characters.
func (r Record) Key() string {
	encoded, _ := json.Marshal(r) // strings, booleans and integers
	return keyPrefix + string(encoded)
}

// Parse is the inverse of Key. ok is false for any other key.
func Parse(key string) (r Record, ok bool) {
	encoded, ok := strings.CutPrefix(key, keyPrefix)
	if !ok || json.Unmarshal([]byte(encoded), &r) != nil {
		return Record{}, false
	}
	return r, true
}
