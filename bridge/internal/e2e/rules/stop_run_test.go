package rules

import (
	"testing"

	"callboard/bridge/config"
	"callboard/bridge/robots"
	"callboard/player"
	"callboard/player/iface"
)

func TestRunRefusesGrippersUnderALatchingLimit(t *testing.T) {
	for _, hasLatch := range []bool{false, true} {
		var run robots.Local
		hasOpened := false
		run.Add("r0", config.Robot{}, []*player.Device{{Addr: gripper}}, func(player.Header, any) (any, bool) {
			hasOpened = true
			return nil, true
		})
		run.SetRules("r0", []config.Rule{{Name: "emergency", Latch: hasLatch}})
		run.Restrict("r0", []robots.Hold{{Rule: "emergency", Limit: config.Limit{Speed: new(0.0)}}})
		_, err := run.Forward("program", "r0", player.Header{Addr: gripper, Type: player.Command, Subtype: iface.CmdGripperOpen}, nil)
		if hasOpened == hasLatch {
			t.Errorf("latch %t: the gripper has opened: %t (%v)", hasLatch, hasOpened, err)
		}
	}
}
