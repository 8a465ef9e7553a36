package subscribe_test

import (
	"testing"

	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
)

func TestTicksTestEveryDevice(t *testing.T) {
	const obstacle = "laser.min < 1 || nearest.distance < 0.5"
	scans := [][2]float64{{5, 5}, {5, 0.25}, {0.5, 0.25}, {0.5, 5}, {5, 5}}
	for name, c := range map[string]struct {
		spec protocol.Subscription
		want []string
	}{
		"select":  {selecting(obstacle, "laser.min"), []string{`a 0.1{"v":[0.25]}`, `a 0.2{"v":[0.5]}`, `a 0.3{"v":[0.5]}`}},
		"change":  {protocol.Subscription{Condition: obstacle, Trigger: protocol.TriggerChange}, []string{"a 0 false", "a 0.1 true", "a 0.4 false"}},
		"for":     {protocol.Subscription{Condition: obstacle, For: 0.2}, []string{"a 0.3"}},
		"devices": {protocol.Subscription{Condition: obstacle, Devices: []string{"laser:0"}}, []string{"a 0.2", "a 0.3"}},
		"window":  {protocol.Subscription{Condition: "count_over(" + obstacle + ", 0.2) == 2"}, []string{"a 0.2", "a 0.3", "a 0.4"}},
		"sampled": {protocol.Subscription{Condition: "count_over(nearest.distance > 1, 0.3) == 4 && laser.min > 0"}, []string{"a 0.3", "a 0.4"}},
	} {
		t.Run(name, func(t *testing.T) {
			for _, offline := range []bool{false, true} {
				w := newTickWorld(t, 1, proximity.Config{}, offline)
				w.install(c.spec)
				for i, ranges := range scans {
					at := float64(i) / 10
					w.send(0, 1, at, ranges[0])
					w.send(0, 2, at, ranges[1])
					w.send(0, 0, at, 0)
				}
				w.expect(c.want...)
			}
		})
	}
}
