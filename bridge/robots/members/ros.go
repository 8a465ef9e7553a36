package members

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

// Has reports whether a stored robot, with its bridge's address, is still configured as it was.
func (b Bridge) Has(r Local) bool {
	return r.Address == b.Address && r.World == b.World && (b.Robot == "" || b.Robot == r.Robot)
}
