// Package members describes what a broker remembers of robots across restarts, and decides how
// long it does. It is pure. See DESIGN.md.
package members

import "callboard/bridge/overlay/api"

// Member is a robot of another broker, in one world. It is a value of api.SpaceMembers.
type Member struct {
	Robot   string `json:"robot"`
	World   string `json:"world,omitempty"`
	Broker  string `json:"broker"`
	HasPose bool   `json:"has_pose,omitempty"`
}

// Key identifies the member in its space.
func (m Member) Key() string { return api.JoinKey(m.Broker, m.Robot, m.World) }

// Local identifies a robot of this broker by its configuration.
type Local struct {
	Robot   string `json:"robot"`
	World   string `json:"world,omitempty"`
	Address string `json:"address"`           // of its Player server
	Devices string `json:"devices,omitempty"` // its patterns, separated by spaces
}
