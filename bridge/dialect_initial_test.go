package bridge_test

import (
	"bytes"
	"fmt"
	"testing"
)

// TestDialectsInitial checks that initial delivers the latest reading of a paused world.
func TestDialectsInitial(t *testing.T) {
	b := simulated(t, nil, "r0")
	p := speak(t, b, "/rosbridge", nil)
	p.message("/odom", "nav_msgs/Odometry")
	operator := speak(t, b, "/ws", nil, "callboard.v1")
	operator.say(`{"op":"hello","client":"operator"}`)
	operator.hearsText(`"welcome"`)
	operator.say(`{"op":"command","id":"halt","robot":"r0","name":"pause","args":[true]}`)
	if answer := operator.hearsText(`"halt"`); answer["op"] == "error" {
		t.Fatal(answer)
	}

	p.message("/callboard/condition/query?condition=position.time%3E%3D0&initial=true", "std_msgs/String")
	p.say(`{"op":"subscribe","topic":"/callboard/condition/field","condition":"position.time >= 0","initial":true}`)
	p.hearsText(`"publish"`, "/callboard/condition/field", "r0")
	p.say(`{"op":"subscribe","topic":"/odom","initial":true}`)
	p.hearsText(`"status"`, "initial applies only to")

	v := watching(t, b, "/foxglove", nil)
	v.call("/callboard/subscribe", "json", `{"id":"where","condition":"position.time >= 0","initial":true}`)
	v.say(fmt.Sprintf(`{"op":"subscribe","subscriptions":[{"id":5,"channelId":%v}]}`, v.advertised("/callboard/condition/where")["id"]))
	if text := v.data(5); !bytes.Contains(text, []byte(`"r0"`)) {
		t.Errorf("got %s, expected a notification of r0", text)
	}
}
