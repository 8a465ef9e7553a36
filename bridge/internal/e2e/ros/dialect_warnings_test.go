package ros

import (
	"testing"

	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

func TestDialectsGetConditionWarnings(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const condition = `"condition":"position.yaw > deg(270)"}`
		b := brokertest.Simulated(t, nil, "r0", "r1")
		rosbridge := brokertest.Speak(t, b, "/rosbridge", nil)
		rosbridge.Knows("r0", "r1")
		rosbridge.Say(`{"op":"set_level","level":"warning"}`)
		for _, topic := range []string{"/r0/odom", "/callboard/condition/c"} {
			rosbridge.Say(`{"op":"subscribe","topic":"` + topic + `",` + condition)
			rosbridge.HearsText(`"status"`, "-pi to pi")
		}

		foxglove := brokertest.Watching(t, b, "/foxglove", nil)
		foxglove.Say(`{"op":"advertise","channels":[{"id":3,"topic":"/callboard/subscribe","encoding":"json","schemaName":"x"}]}`)
		foxglove.Send([]byte("\x01\x03\x00\x00\x00" + `{"id":"c",` + condition))
		foxglove.HearsText(`"status"`, "-pi to pi")
	})
}
