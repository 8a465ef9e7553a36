package query_test

import (
	"strings"
	"testing"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
)

// A published door reports at the start of a recording, and again at its end.
func TestRestingDoorInRecording(t *testing.T) {
	for name, c := range map[string]struct {
		declared           player.Declaration
		timeout            float64
		dies               bool
		isBlind, isGuessed bool
	}{
		"undeclared":         {isBlind: true, isGuessed: true},
		"events":             {declared: player.Declaration{Events: true}},
		"stream":             {declared: player.Declaration{Period: 0.1}, isBlind: true},
		"timeout":            {timeout: 1, isBlind: true},
		"its program exited": {dies: true, isBlind: true},
	} {
		rule := judge.Rule{Name: "door", When: "custom.closed", Limits: true, Timeout: c.timeout}
		q, err := query.New(query.Config{Rules: []judge.Rule{rule}})
		if err != nil {
			t.Fatal(err)
		}
		robot := q.NewRun().NewRobot("r0", query.Sink{})
		door := *buttonDevice
		door.Annotation.Declared = c.declared
		open := &iface.CustomData{Fields: []iface.CustomField{{Name: "closed", Type: iface.CustomBool}}}
		robot.Up("", []*player.Device{base, &door}, false)
		robot.Arrive(player.Reading{Device: &door, Subtype: 1, Time: 100, Payload: open})
		if c.dies {
			dead := door
			dead.Annotation.Silent = true
			robot.Known(&dead)
		}
		for step := range 100 {
			robot.Arrive(position(base, 100+float64(step)/10, 0))
		}
		if got := robot.Core().Statuses()[0].State.Blind(); got != c.isBlind {
			t.Errorf("%s: blind is %t", name, got)
		}
		robot.Arrive(player.Reading{Device: &door, Subtype: 1, Time: 110, Payload: open})
		robot.Down()
		robot.End()
		warnings := strings.Join(q.GuessWarnings([]*query.Robot{robot}), "\n")
		if strings.Contains(warnings, `[robot."r0"]: device."custom:0".events = true`) != c.isGuessed {
			t.Errorf("%s: the warnings are %q", name, warnings)
		}
	}
}
