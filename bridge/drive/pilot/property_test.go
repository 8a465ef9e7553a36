package pilot

import (
	"testing"

	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// A command that changes the whole world must be known as one where rights are checked.
func TestWorldCommandsNeedRights(t *testing.T) {
	for _, c := range properties {
		subtype, _, _ := c.build("r0", nil)
		sets := subtype == iface.ReqSimulationSetProperty
		if ofWorld := (protocol.Command{Name: c.name}).OfWorld(); ofWorld != sets {
			t.Errorf("%s sets a property: %v; but OfWorld reports %v", c.name, sets, ofWorld)
		}
	}
}
