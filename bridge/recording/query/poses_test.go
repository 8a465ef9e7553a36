package query_test

import (
	"math"
	"strings"
	"testing"

	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
)

func TestRuleNeedsConfiguredPose(t *testing.T) {
	localized := *base
	localized.Annotation = player.Annotation{Source: player.SourceLocalize, Pinned: true, Pending: true}
	amcl := device(player.InterfaceLocalize)
	found := &iface.LocalizeData{Hypoths: []iface.LocalizeHypoth{{Alpha: 1}}}
	none := &iface.LocalizeData{}
	for name, c := range map[string]struct {
		step          float64             // m for each reading of the first 2 s
		before, after *iface.LocalizeData // nil: nothing is sent
		then          float64             // m further on, where the robot stays
		blind         bool
	}{
		"healthy":            {0, found, found, 0, false},
		"no hypothesis":      {0, none, none, 0, true},
		"no estimate":        {0, nil, nil, 0, true},
		"hypothesis found":   {0, none, found, 0, false},
		"hypothesis lost":    {0, found, none, 0, true},
		"silent":             {0, found, nil, 0, true},
		"waiting for motion": {0.2, found, nil, 0.1, false},
		"silent in motion":   {0.2, found, nil, 1, true},
		"NaN odometry":       {0, found, found, math.NaN(), true},
	} {
		states := ruleStates(t, judge.Rule{When: "pose.x > 100"}, []*player.Device{&localized, amcl}, func(m *monitored) {
			for i := range 40 {
				at := float64(i) / 10
				x := c.step * float64(min(i, 20))
				estimate := c.before
				if i > 20 {
					x += c.then
					estimate = c.after
				}
				m.Arrive(position(&localized, at, x))
				if estimate != nil {
					m.Arrive(player.Reading{Device: amcl, Subtype: 1, Time: at, Payload: estimate})
				}
			}
		})
		want := " false"
		if c.blind {
			want += " its pose is not known"
		}
		if !strings.HasSuffix(states[len(states)-1], want) {
			t.Errorf("%s: got %q, want it to end with %q", name, states, want)
		}
	}
}
