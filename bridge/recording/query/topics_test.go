package query_test

import (
	"encoding/binary"
	"math"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/input/remedy"
	"callboard/subscribe/protocol"
)

func numberTopic(robot, name string, index uint16) *player.Device {
	d := &player.Device{Addr: player.Addr{Interf: player.InterfaceTopic, Index: index}, Robot: robot}
	d.Annotation.Topic = &player.Topic{Name: "/" + robot + "/" + name, Namespace: robot, Type: "std_msgs/Float64", Encoding: "ros1", Definition: "float64 data"}
	return d
}

// playTopics plays 10 s of one robot at 10 Hz. The topic "speed" counts the seconds and ends
// after 5 s. The topic "event" has the values 1, NaN and 3, at 1, 2 and 7 s.
func playTopics(t *testing.T, c query.Config) (notified []string, verdict judge.Verdict) {
	t.Helper()
	q, err := query.New(c)
	if err != nil {
		t.Fatal(err)
	}
	robot := q.NewRun().NewRobot("r1", query.Sink{Notify: func(n *protocol.Notify) {
		text, _ := n.Subscriptions[0].Values.MarshalJSON()
		notified = append(notified, string(text))
	}})
	base := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}, Robot: "r1"}
	speed := numberTopic("r1", "speed", 0)
	event := numberTopic("r1", "event", 1)
	robot.Up("w", []*player.Device{base, speed, event}, false)
	for step := range 101 {
		now := float64(step) / 10
		send := func(d *player.Device, value float64) {
			data := binary.LittleEndian.AppendUint64(nil, math.Float64bits(value))
			robot.Arrive(player.Reading{Device: d, Subtype: iface.DataTopicMessage, Time: now, Payload: &iface.TopicData{Data: data}})
		}
		if step <= 50 {
			send(speed, now)
		}
		if value, ok := map[int]float64{10: 1, 20: math.NaN(), 70: 3}[step]; ok {
			send(event, value)
		}
		robot.Arrive(player.Reading{Device: base, Subtype: iface.DataPosition2DState, Time: now, Payload: &iface.Position2DData{}})
	}
	robot.End()
	return notified, q.Verdict([]*query.Robot{robot}, 10)
}

func TestWhichMessagesTestACondition(t *testing.T) {
	for _, c := range []struct {
		condition, trigger string
		count              int
		first              string
	}{
		{`topic("event").data > 0`, "", 2, "1"},
		{`topic("speed").data > 4.05`, "", 10, "4.1"},
		{`true`, "", 101, "0"},
		{`topic("event").data > 2 || topic("speed").data > 0.45`, "rising", 1, "0.5"},
		{`topic("event").data == 1 && topic("speed").data > 1.45 && position.speed == 0`, "change", 3, "0"},
		{`age(topic("event")) == 0`, "rising", 3, "1"},
		{`age(topic("event")) * 1000 <= 0`, "rising", 3, "1"},
		{`age(topic("event")) < 0.45`, "rising", 3, "1"},
		{`!(age(topic("event")) < 1.45)`, "rising", 2, "3.5"},
		{`age(topic("event")) >= 1.45`, "rising", 2, "3.5"},
		{`age(topic("event")) > 0.45`, "rising", 4, "0.5"},
		{`age(topic("event")) > 4.95`, "rising", 0, ""},
		{`age(topic("event")) > 4.55`, "rising", 1, "6.6"},
		{`delta(topic("speed").data, 1) > 0.5 && topic("event").data != 0`, "rising", 1, "1"},
		{`count_over(topic("event").data != 0, 6) == 3`, "", 1, "7"},
		{`fleet_max(topic("event").data) == 3`, "rising", 1, "7"},
		{`fleet_count(true) == 1 && topic("speed").data >= 2`, "rising", 1, "2"},
	} {
		spec := protocol.Subscription{ID: "c", Condition: c.condition, Trigger: c.trigger, Select: map[string]string{"t": "time"}}
		other := protocol.Subscription{ID: "other", Condition: `topic("speed").data < topic("event").data - 99`}
		got, _ := playTopics(t, query.Config{Subscriptions: []protocol.Subscription{spec, other}})
		if len(got) != c.count || c.count > 0 && got[0] != `{"t":`+c.first+`}` {
			t.Errorf("%s: got %v, want %d from %s", c.condition, got, c.count, c.first)
		}
	}
}

func TestRulesOnTopicsAreBlind(t *testing.T) {
	for _, c := range []struct {
		when     string
		timeouts map[string]float64
		want     []string
	}{
		{`topic("speed").data > 99`, nil, []string{`topic("/r1/speed") is silent`}},
		{`topic("speed").data > 99`, map[string]float64{"speed": 60}, nil},
		{`topic("event").data > 99`, nil, []string{`no reading of topic("/r1/event")`, `topic("event").data has no value`}},
		{`topic("event").data != topic("event").data && false`, map[string]float64{"/r1/event": 2}, []string{`no reading of topic("/r1/event")`, `topic("/r1/event") is silent`}},
		{`topic("gone").data > 99`, nil, []string{`no topic("gone")`}},
		{`topic("/r1/gone").data > topic("speed").data`, nil, []string{`no topic("/r1/gone")`}},
		{`topic("/r2/speed").data > 99`, nil, []string{`no topic("/r2/speed") (` + remedy.ForeignTopic + ")"}},
		{`topic("speed").dat > 99`, map[string]float64{"topic": 60}, []string{"the evaluation failed: `topic(\"speed\")` (std_msgs/Float64) has no `dat`: did you mean `data`?"}},
	} {
		_, verdict := playTopics(t, query.Config{Rules: []judge.Rule{{Name: "r", When: c.when, Expect: judge.Never, Timeouts: c.timeouts}}})
		var got []string
		for _, blind := range verdict.Rules[0].Coverage.Blind {
			if blind.Seconds > 0.2 {
				got = append(got, blind.Cause)
			}
		}
		slices.Sort(got)
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: blind for %q, want %q", c.when, got, c.want)
		}
	}
}

func TestTopicsOfAQuery(t *testing.T) {
	c := query.Config{
		Subscriptions: []protocol.Subscription{{ID: "c", Condition: `fleet_max(topic("a").data) > 1`, Select: map[string]string{"v": `topic("b")`}}},
		Rules:         []judge.Rule{{Name: "r", When: `age(topic("c")) > 1`, Limits: true, Bounds: []string{`topic("d").data`}}},
		Measures:      []judge.Measure{{Name: "m", Expression: `topic("event").data`}},
	}
	q, _ := query.New(c)
	names := []string{"a", "b", "c", "d", "event"}
	if got := q.Topics(); !slices.Equal(got, names) {
		t.Errorf("Topics = %v", got)
	}
	var topics []*player.Topic
	for _, name := range names {
		topics = append(topics, numberTopic("r1", name, 0).Annotation.Topic)
	}
	for i, name := range names {
		err := q.CheckTopics(slices.Delete(slices.Clone(topics), i, i+1))
		if err == nil || !strings.Contains(err.Error(), "unknown topic `"+name+"`") {
			t.Errorf("without %s: %v", name, err)
		}
	}
	if err := q.CheckTopics(topics); err != nil {
		t.Error(err)
	}
	_, verdict := playTopics(t, c)
	if s := verdict.Measures[0].Statistics; s == nil || s.Count != 2 || s.Mean != 2 {
		t.Errorf("the measure is %+v", s)
	}
}

func TestTopicsBeforeTheRange(t *testing.T) {
	for _, c := range []struct {
		condition string
		from      float64
		want      []string
	}{
		{`topic("event").data == 3`, 8, nil}, // it rose before
		{`topic("event").data == 3 && position.time > 8.05`, 8, []string{`{"t":8.1}`}},
		{`age(topic("event")) > 1.45`, 8, []string{`{"t":8.5}`}},
		{`age(topic("event")) < 0.5`, 8, nil},
	} {
		spec := protocol.Subscription{ID: "c", Condition: c.condition, Trigger: "rising", Select: map[string]string{"t": "time"}}
		if got, _ := playTopics(t, query.Config{Subscriptions: []protocol.Subscription{spec}, From: &c.from}); !slices.Equal(got, c.want) {
			t.Errorf("%s from %v: got %v, want %v", c.condition, c.from, got, c.want)
		}
	}
	for _, c := range []struct {
		condition string
		from      float64
		holds     bool
	}{
		{`topic("event").data == 3`, 8, true},
		{`topic("event").data == 1`, 1.55, true},
		{`topic("event").data == 1`, 8, false},
		{`topic("speed").data > 1`, 3.05, true},
		{`topic("speed").data > 1`, 8, false},
	} {
		_, verdict := playTopics(t, query.Config{Rules: judge.Rule{}.Rules([]string{c.condition}, nil), From: &c.from})
		failures := verdict.Rules[0].Failures
		if c.holds != (len(failures) > 0) || c.holds && failures[0].Time != c.from {
			t.Errorf("--never %s from %v: the failures are %v", c.condition, c.from, failures)
		}
	}
	rule := judge.Rule{Name: "r", When: `topic("event").data > 99`, Expect: judge.Never, Timeouts: map[string]float64{"event": 2}}
	_, verdict := playTopics(t, query.Config{Rules: []judge.Rule{rule}, From: new(8.0)})
	if blind := verdict.Rules[0].Coverage.Blind; len(blind) != 1 || math.Abs(blind[0].Seconds-1.1) > 0.01 {
		t.Errorf("the rule is blind for %+v, want from 9 s, because its timeout counts from the message at 7 s", blind)
	}
}

func TestOtherTopicLeavesABaseParked(t *testing.T) {
	parked := protocol.Subscription{ID: "a", Condition: `position.speed == 0 && topic("armed").data > 0`, Trigger: protocol.TriggerRising, For: 3}
	r := ask(t, query.Config{Bare: true, Subscriptions: []protocol.Subscription{parked, {ID: "b", Condition: `topic("rate").data > 5`}}})
	armed := numberTopic("r0", "armed", 0)
	armed.Annotation.Declared.Events = true
	rate := numberTopic("r0", "rate", 1)
	r.Up("", []*player.Device{base, armed, rate}, false)
	send := func(d *player.Device, time float64) {
		data := binary.LittleEndian.AppendUint64(nil, math.Float64bits(1))
		r.Arrive(player.Reading{Device: d, Subtype: iface.DataTopicMessage, Time: time, Payload: &iface.TopicData{Data: data}})
	}
	send(armed, 1)
	for step := 10; step <= 70; step++ {
		time := float64(step) / 10
		send(rate, time)
		if step <= 20 || step == 70 {
			r.at(time, min(time, 2)/100) // it reports only changes
		}
	}
	r.expect(t, "7 a")
}
