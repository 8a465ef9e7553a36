package robots

import (
	"fmt"

	"callboard/bridge/drive/holds"
)

// AdoptHold adds a hold to a robot. It does not block. isStored reports whether the store has caught up.
func (r *Robots) AdoptHold(robot string, hold holds.Hold) (isStored func() bool, err error) {
	for _, s := range r.now().players {
		for _, one := range s.robots {
			if one.name == robot {
				return one.pilot.Adopt(hold), nil
			}
		}
	}
	return nil, fmt.Errorf("this broker does not read a robot %q", robot)
}
