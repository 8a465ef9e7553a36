package members

// ROSRobot is a robot of a ROS bridge, or a part of its identity.
type ROSRobot struct {
	Of       Local  `json:"of"`               // with the bridge's address
	Identity string `json:"identity"`         // as its source encodes it
	Offset   int    `json:"offset,omitempty"` // of the part, in characters
}

// Bridge is a ROS bridge of the configuration.
type Bridge struct {
	Address, World string
	Robot          string // "": its robots are found
	Source         Identities
}

// Identities is implemented by roslive.Source.
type Identities interface {
	Identities() (byRobot map[string]string, simulated bool)
	Remember(robot, identity string) error
}

// Has reports whether a stored robot is still configured as it was.
func (b Bridge) Has(r ROSRobot) bool {
	return r.Of.Address == b.Address && r.Of.World == b.World && (b.Robot == "" || b.Robot == r.Of.Robot)
}
