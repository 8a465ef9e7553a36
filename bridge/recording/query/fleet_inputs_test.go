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
)

func TestLateEventLatchesButClearsNothing(t *testing.T) {
	for _, when := range []string{
		`other("r1", topic("stop").data > 5)`,
		`not other("r1", topic("stop").data < 5)`,
		`fleet_max(topic("stop").data, "r1") > 5`,
	} {
		t.Run(when, func(t *testing.T) {
			h := newHall(t, []judge.Rule{latchOn(when)}, true)
			stop := numberTopic("r1", "stop", 0)
			queued := *stop
			queued.Annotation.Unreported = player.UnreportedQueued
			h.robots[1].Up("", []*player.Device{base, stop}, false)
			send := func(d *player.Device, value float64) {
				data := binary.LittleEndian.AppendUint64(nil, math.Float64bits(value))
				h.robots[1].Arrive(player.Reading{Device: d, Subtype: iface.DataTopicMessage, Time: h.now() + 0.01, Payload: &iface.TopicData{Data: data}})
				h.pass(10)
			}
			h.pass(1)
			send(stop, 1)
			send(&queued, 9)
			send(&queued, 1)
			h.wantLatches(t, 1)
			if slices.ContainsFunc(h.states, func(state string) bool { return strings.HasSuffix(state, "false ") }) {
				t.Errorf("the rule was clear during the backlog: %q", h.states)
			}
		})
	}
}

func TestOnlyPoseOfADeclaredStreamExpires(t *testing.T) {
	for _, isPublished := range []bool{false, true} {
		h := newHall(t, []judge.Rule{latchOn("nearest.distance < 1")}, true)
		h.x[1] = 5
		tracker := *base
		tracker.Annotation = player.Annotation{Published: isPublished, Declared: player.Declaration{Period: 0.1}}
		person := h.run.NewRobot("person", query.Sink{})
		person.Up("", []*player.Device{&tracker}, false)
		person.Arrive(player.Reading{Device: &tracker, Subtype: iface.DataPosition2DState, Time: 0.1, Payload: &iface.Position2DData{}})
		h.x[0] = 10
		h.pass(20)
		h.robots[0].End()
		if len(h.states) != 1 || !strings.Contains(h.states[0], "person") {
			t.Errorf("published %v: the states are %q, want it blind", isPublished, h.states)
		}
	}
}
