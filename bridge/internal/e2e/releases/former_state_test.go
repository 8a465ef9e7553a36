//go:build linux

package releases

import (
	"fmt"
	"testing"

	"callboard/internal/testing/rig"
)

// updateTrueState makes a state of r0 true, and updates it to a condition that r0 cannot answer.
// It returns the hello with which the client resumes. Like an older library's, that has no belief.
func (d *deployment) updateTrueState() (hello wireObject) {
	subscription := wireObject{"id": "a", "condition": "position.x == 0", "trigger": "change", "robots": []string{"r0"}}
	c := d.hello(wireObject{"client": "c"})
	c.send("subscribe", subscription)
	first := c.next("notify")
	c.ack(first)
	subscription["condition"] = "bumper.any"
	c.send("update", subscription)
	c.next("subscribed")
	return wireObject{
		"client": "c", "session": c.welcome["session"], "attachment": c.welcome["attachment"].(float64) + 1,
		"num": wireObject{first["source"].(string): first["seq"]}, "subscriptions": []any{subscription},
	}
}

func TestRestartEndsAStateFromBeforeAnUpdate(t *testing.T) {
	d := newDeployment(t, "", "local")
	_, player := d.runaway("r0")
	address := rig.Of(t).FreeAddress()
	file := d.configure("b1", address, player)
	broker := rig.Of(t).Serve(file)
	d.awaitRobot(address)
	hello := d.updateTrueState()
	broker.Kill()
	rig.Of(t).Serve(file)
	d.awaitRobot(address)
	m := d.hello(hello).next("notify", "gap")
	if got := fmt.Sprint(m["subscriptions"]); got != "[map[blind:true id:a state:false]]" || m["seq"] != 2.0 || m["reading"] == nil {
		t.Errorf("got %v; expected that the state is false, as notification 2 with the last reading", m)
	}
}
