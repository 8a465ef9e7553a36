package ros

import (
	"bytes"
	"fmt"
	"testing"
	"testing/synctest"

	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// TestDialectsInitial checks that initial, and nothing else, delivers an earlier reading.
func TestDialectsInitial(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.BareBroker(t, nil)
		oven := brokertest.Speak(t, b, "/ws", nil, "callboard.v1")
		oven.Say(`{"op":"hello"}`)
		oven.Say(`{"op":"subscribe","id":"own","condition":"custom.heat > 0"}`)
		oven.HearsText(`"subscribed"`)
		publish := func(heat int) {
			oven.Say(fmt.Sprintf(`{"op":"publish","robot":"oven","interface":"custom","reading":{"heat":%d}}`, heat))
			oven.HearsText(`"notify"`, fmt.Sprintf(`"heat":%d`, heat))
		}
		publish(41)
		publish(42)

		query, field, plain := brokertest.Speak(t, b, "/rosbridge", nil), brokertest.Speak(t, b, "/rosbridge", nil), brokertest.Speak(t, b, "/rosbridge", nil)
		query.Say(`{"op":"subscribe","topic":"/callboard/condition/query?condition=custom.heat%3E0&initial=true"}`)
		query.Next(`heat\":42`)
		field.Say(`{"op":"subscribe","topic":"/callboard/condition/field","condition":"custom.heat > 0","initial":true}`)
		field.Next(`heat\":42`)
		field.Say(`{"op":"subscribe","topic":"/odom","type":"nav_msgs/Odometry","initial":true}`)
		field.Next("initial applies only to")

		v := brokertest.Watching(t, b, "/foxglove", nil)
		v.Call("/callboard/subscribe", "json", `{"id":"heat","condition":"custom.heat > 0","initial":true}`)
		v.Say(fmt.Sprintf(`{"op":"subscribe","subscriptions":[{"id":5,"channelId":%v}]}`, v.Advertised("/callboard/condition/heat")["id"]))
		if text := v.Data(5); !bytes.Contains(text, []byte(`"heat":42`)) {
			t.Errorf("got %s, expected the latest reading", text)
		}

		plain.Say(`{"op":"subscribe","topic":"/callboard/condition/plain","condition":"custom.heat > 0"}`)
		plain.Settled()
		synctest.Wait() // rosbridge does not confirm a subscription
		publish(43)
		if m := plain.HearsText(`"publish"`); !bytes.Contains(fmt.Append(nil, m), []byte(`"heat":43`)) {
			t.Errorf("got %v without initial", m)
		}
	})
}
