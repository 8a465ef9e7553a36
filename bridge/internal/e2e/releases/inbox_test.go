//go:build linux

package releases

import (
	"fmt"
	"strings"
	"testing"

	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// An inbox with gaps between its alarms passes to a standby, and to an edge in a replay.
func TestFullInboxPassesToAnotherBroker(t *testing.T) {
	for _, kind := range []string{"pair", "link"} {
		t.Run(kind, func(t *testing.T) { passFullInbox(t, kind) })
	}
}

func passFullInbox(t *testing.T, kind string) {
	const alarms, scansPerAlarm = 8, 10
	const scans = alarms * scansPerAlarm
	r := rig.Of(t)
	d := newDeployment(t, "", kind)
	laser := &brokertest.Lasers{}
	robot := r.Player(laser).Table("r0") + "[limits]\ninbox.count = 20\n"
	outer := [2]string{r.FreeAddress(), r.FreeAddress()}
	inner := [2]string{r.FreeAddress(), r.FreeAddress()}
	var files [2]string
	if kind == "pair" {
		for i, side := range d.sides {
			const standby = "[standby]\nside = %q\ninner = [%q, %q]\nouter = %q\nheartbeat = 0.5\n"
			files[i] = d.configure("b1", outer[i], robot+fmt.Sprintf(standby, side, inner[i], inner[1-i], outer[1-i]))
		}
	} else {
		const network = "links = %q\n[registry]\nbroker = \"b1\"\n[[neighbour]]\nid = %q\naddress = %q\n"
		files[0] = d.configure("b1", outer[0], fmt.Sprintf(network, inner[0], "b2", inner[1])+robot)
		files[1] = d.configure("b2", outer[1], fmt.Sprintf(network, inner[1], "b1", inner[0]))
	}
	first := r.Serve(files[0])
	r.Serve(files[1])
	d.awaitRobot(outer[0])
	if kind == "pair" {
		d.awaitSync(outer[0])
		d.awaitSync(outer[1])
	}

	subscriptions := []any{
		wireObject{"id": "scans", "condition": "laser.min >= 0"},
		wireObject{"id": "near", "condition": "laser.min < 0.35", "trigger": "rising"},
	}
	absent := d.hello(wireObject{"client": "c", "subscriptions": subscriptions})
	absent.next("subscribed")
	absent.next("subscribed")
	absent.Close()
	witness := d.hello(wireObject{"subscriptions": subscriptions[:1]})
	witness.next("subscribed")
	var source string
	for i := range scans {
		distance := float32(2)
		if i%scansPerAlarm == 0 {
			distance = 0.3
		}
		laser.Scan(float64(i+1), distance, 2, 2, 2, 2)
		m := witness.next("notify")
		witness.ack(m)
		source = m["source"].(string)
	}
	if kind == "pair" {
		first.Kill()
	}

	d.awaitRobot(outer[1])
	c := d.hello(wireObject{
		"client": "c", "session": absent.welcome["session"], "attachment": absent.welcome["attachment"].(float64) + 1,
		"num": wireObject{source: 0}, "subscriptions": subscriptions,
	})
	kept := 0
	for next := 1.0; next <= scans; next++ {
		m := c.next("notify", "gap")
		c.ack(m)
		switch {
		case m["op"] == "gap" && m["from"] == next:
			next = m["to"].(float64)
		case m["seq"] != next:
			t.Fatalf("got %v; expected number %v", m, next)
		case strings.Contains(fmt.Sprint(m["subscriptions"]), "near"):
			kept++
		}
	}
	if kept != alarms {
		t.Errorf("%d of %d alarms have come", kept, alarms)
	}
}
