package bridge_test

import (
	"testing"

	"callboard/bridge/internal/rig"
)

func TestDialectsGetConditionWarnings(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const condition = `"condition":"position.yaw > deg(270)"}`
		b := simulated(t, nil, "r0", "r1")
		rosbridge := speak(t, b, "/rosbridge", nil)
		rosbridge.knows("r0", "r1")
		rosbridge.say(`{"op":"set_level","level":"warning"}`)
		for _, topic := range []string{"/r0/odom", "/callboard/condition/c"} {
			rosbridge.say(`{"op":"subscribe","topic":"` + topic + `",` + condition)
			rosbridge.hearsText(`"status"`, "-pi to pi")
		}

		foxglove := watching(t, b, "/foxglove", nil)
		foxglove.say(`{"op":"advertise","channels":[{"id":3,"topic":"/callboard/subscribe","encoding":"json","schemaName":"x"}]}`)
		foxglove.send([]byte("\x01\x03\x00\x00\x00" + `{"id":"c",` + condition))
		foxglove.hearsText(`"status"`, "-pi to pi")
	})
}
