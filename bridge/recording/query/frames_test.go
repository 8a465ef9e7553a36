package query_test

import (
	"testing"

	"callboard/bridge/recording/query"
	"callboard/subscribe/protocol"
)

func TestUsesFrames(t *testing.T) {
	for _, c := range []struct {
		condition, selected string
		printed, want       bool
	}{
		{condition: "laser.min < 1 && position.speed > 0.5"},
		{condition: `topic("cmd_vel").linear.x > 0`, printed: true},
		{condition: "laser.min < 1", selected: "laser.bearing", printed: true},
		{condition: "laser.min < 1", printed: true, want: true},
		{condition: "laser.min < 1", selected: "pose.x", want: true},
		{condition: "laser.min < 1", selected: "position", want: true},
		{condition: "laser.front < 1", want: true},
		{condition: "prev.laser.left < 1", want: true},
		{condition: "sector(laser, 0, 90) < 1", want: true},
		{condition: "corridor(laser, 0.6) < 1", want: true},
		{condition: "sonar.min < 1", want: true},
		{condition: "neighbours(2) > 0", want: true},
	} {
		sub := protocol.Subscription{ID: "q", Condition: c.condition}
		if c.selected != "" {
			sub.Select = map[string]string{"value": c.selected}
		}
		q, err := query.New(query.Config{Subscriptions: []protocol.Subscription{sub}, Bare: !c.printed})
		if err != nil {
			t.Errorf("%+v: %v", c, err)
		} else if q.UsesFrames() != c.want {
			t.Errorf("%+v: got %v", c, !c.want)
		}
	}
}
