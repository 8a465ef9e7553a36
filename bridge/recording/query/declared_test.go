package query_test

import (
	"testing"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/condition"
)

// A recorded topic has gaps of 50 and 150 ms. The robot's base reports for 10 s.
func TestRecordedTopicAndItsDeclarations(t *testing.T) {
	events := player.Declaration{Events: true}
	for name, c := range map[string]struct {
		declared      player.Declaration
		rule          judge.Rule
		until, behind float64
		want          condition.Cause
		guess         string
	}{
		"dies":                {until: 2, want: condition.Silent, guess: "topic.lift.period = 0.15"},
		"rests":               {until: 2, declared: events},
		"a timeout for all":   {until: 2, declared: events, rule: judge.Rule{Timeout: 1}},
		"its own timeout":     {until: 2, declared: events, rule: judge.Rule{Timeouts: map[string]float64{"lift": 1}}, want: condition.Silent},
		"dies at once":        {declared: player.Declaration{Period: 0.1}, want: condition.Silent},
		"behind by its clock": {until: 10, behind: 2, declared: player.Declaration{Period: 0.1, Clock: player.OwnClock}},
		"behind its server":   {until: 10, behind: 2, declared: player.Declaration{Period: 0.1, Clock: player.ServerClock}, want: condition.Stale},
	} {
		c.rule.Name = "raised"
		c.rule.When = `topic("lift").data > 1`
		c.rule.Limits = true
		q, err := query.New(query.Config{Rules: []judge.Rule{c.rule}, Coverage: true})
		if err != nil {
			t.Fatal(err)
		}
		robot := q.NewRun().NewRobot("r1", query.Sink{})
		base := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}, Robot: "r1"}
		lift := numberTopic("r1", "lift", 0)
		lift.Annotation.Declared = c.declared
		robot.Up("w", []*player.Device{base, lift}, false)
		for step := range 200 {
			now := float64(step) / 20
			robot.Arrive(player.Reading{Device: base, Subtype: iface.DataPosition2DState, Time: 100 + now, Payload: &iface.Position2DData{}})
			if now <= c.until && step%4 < 2 {
				robot.Arrive(player.Reading{Device: lift, Subtype: iface.DataTopicMessage, Time: 100 + now - c.behind, Payload: &iface.TopicData{Data: make([]byte, 8)}})
			}
		}
		if got := robot.Core().Statuses()[0].State.Lack.Cause; got != c.want {
			t.Errorf("%s: the rule lacks %q, want %q", name, got, c.want)
		}
		guessed := ""
		for _, guess := range robot.Guesses() {
			guessed += guess.Setting
		}
		if guessed != c.guess {
			t.Errorf("%s: the guess is %q, want %q", name, guessed, c.guess)
		}
	}
}
