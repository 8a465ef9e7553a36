package robots

import (
	"encoding/json"
	"fmt"

	"callboard/bridge/drive/holds"
)

// AdoptHold adds the hold in a record's Detail to the robot that the record names. It does not
// block. isStored reports whether the store has caught up.
func (r *Robots) AdoptHold(record StoredHold) (isStored func() bool, err error) {
	var hold holds.Hold
	if err := json.Unmarshal([]byte(record.Detail), &hold); err != nil {
		return nil, fmt.Errorf("invalid hold: %w", err)
	}
	for _, s := range r.now().players {
		for _, one := range s.robots {
			if one.name == record.Robot {
				return one.pilot.Adopt(hold), nil
			}
		}
	}
	return nil, fmt.Errorf("this broker does not read a robot %q", record.Robot)
}
