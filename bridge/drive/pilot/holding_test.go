package pilot

import (
	"testing"
	"time"

	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/motion"
)

// A task that release 0.6 has stored names the token only in the sender.
func TestReleaseThroughAnEarlierBrokerLeavesAnotherLockout(t *testing.T) {
	var m motion.Machine
	m.SetHolds(holds.List{{Token: "ada", Reason: "wheel"}, {Token: "bob", Reason: "battery"}})
	c := &holdChange{order: &order{name: "r0"}, book: new(holds.Book)}
	c.From.Token = "ada"
	c.Release = &holds.Release{Scope: holds.Scope{Pattern: "r0"}}
	err := c.apply(time.Time{}, &m, nil)
	if left := m.HoldState().Holds; err != nil || len(left) != 1 || left[0].Token != "bob" {
		t.Errorf("the robot keeps %+v: %v", left, err)
	}
}
