package bridge_test

import (
	"bytes"
	"fmt"
	"testing"
	"testing/synctest"

	"callboard/bridge/internal/rig"
)

// TestDialectsInitial checks that initial, and nothing else, delivers an earlier reading.
func TestDialectsInitial(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := bare(t, nil)
		oven := speak(t, b, "/ws", nil, "callboard.v1")
		oven.say(`{"op":"hello"}`)
		oven.say(`{"op":"subscribe","id":"own","condition":"custom.heat > 0"}`)
		oven.hearsText(`"subscribed"`)
		publish := func(heat int) {
			oven.say(fmt.Sprintf(`{"op":"publish","robot":"oven","interface":"custom","reading":{"heat":%d}}`, heat))
			oven.hearsText(`"notify"`, fmt.Sprintf(`"heat":%d`, heat))
		}
		publish(41)
		publish(42)

		query, field, plain := speak(t, b, "/rosbridge", nil), speak(t, b, "/rosbridge", nil), speak(t, b, "/rosbridge", nil)
		query.say(`{"op":"subscribe","topic":"/callboard/condition/query?condition=custom.heat%3E0&initial=true"}`)
		query.next(`heat\":42`)
		field.say(`{"op":"subscribe","topic":"/callboard/condition/field","condition":"custom.heat > 0","initial":true}`)
		field.next(`heat\":42`)
		field.say(`{"op":"subscribe","topic":"/odom","type":"nav_msgs/Odometry","initial":true}`)
		field.next("initial applies only to")

		v := watching(t, b, "/foxglove", nil)
		v.call("/callboard/subscribe", "json", `{"id":"heat","condition":"custom.heat > 0","initial":true}`)
		v.say(fmt.Sprintf(`{"op":"subscribe","subscriptions":[{"id":5,"channelId":%v}]}`, v.advertised("/callboard/condition/heat")["id"]))
		if text := v.data(5); !bytes.Contains(text, []byte(`"heat":42`)) {
			t.Errorf("got %s, expected the latest reading", text)
		}

		plain.say(`{"op":"subscribe","topic":"/callboard/condition/plain","condition":"custom.heat > 0"}`)
		plain.settled()
		synctest.Wait() // rosbridge does not confirm a subscription
		publish(43)
		if m := plain.hearsText(`"publish"`); !bytes.Contains(fmt.Append(nil, m), []byte(`"heat":43`)) {
			t.Errorf("got %v without initial", m)
		}
	})
}
