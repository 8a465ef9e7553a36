package members

import (
	"slices"
)

// partSize is the most characters of an identity in one record. The store limits a key to 32 KiB.
const partSize = 4096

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

// Keys returns the keys to store for the robots that matter. A simulation has none, because it
// may start again with another world.
//
// Deprecated: Each robot's record has its identity.
func (b Bridge) Keys(matters func(robot string) bool) (all []string) {
	identities, simulated := b.Source.Identities()
	for robot, identity := range identities {
		if simulated || !matters(robot) {
			continue
		}
		stored := ROSRobot{Of: Local{Robot: robot, World: b.World, Address: b.Address}}
		for part := range slices.Chunk([]rune(identity), partSize) {
			stored.Identity = string(part)
			all = append(all, Record{ROS: stored}.Key())
			stored.Offset += len(part)
		}
	}
	return all
}

// Has reports whether a stored robot is still configured as it was.
func (b Bridge) Has(r ROSRobot) bool {
	return r.Of.Address == b.Address && r.Of.World == b.World && (b.Robot == "" || b.Robot == r.Of.Robot)
}
