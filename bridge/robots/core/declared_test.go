package core

import (
	"testing"

	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/input"
	"callboard/subscribe/proximity"
)

func TestButtonOnAStalledLink(t *testing.T) {
	button := *bumper
	button.Annotation.Declared.Events = true
	w := newWatched(t, judge.Rule{When: "bumper.pressed > 0"}, &button)
	send := func(stamp float64, state byte) {
		w.Arrive(player.Reading{Device: &button, Subtype: 1, Time: stamp, Payload: &iface.BumperData{Bumpers: []byte{state}}})
		w.Flush()
	}
	send(w.now, 0)
	w.run(3, func() {
		if w.WantsRoundTrip() {
			w.RoundTrip(w.now-0.01, w.now+0.001)
		}
	})
	if state := w.Statuses()[0].State; state.Blind() {
		t.Errorf("on a healthy link: %+v", state)
	}
	w.now++
	w.Advance(w.now)
	if state := w.Statuses()[0].State; !state.Blind() {
		t.Errorf("on a stalled link: %+v", state)
	}
	send(w.now-0.9, 1)
	send(w.now-0.8, 0)
	if !w.latched {
		t.Error("the press in the backlog has not latched")
	}
}

func TestFleetLimitAwaitsSecondMessageOfAStream(t *testing.T) {
	stream := *rangeTopic
	stream.Annotation.Declared.Period = 0.1
	matcher := must(subscribe.New(subscribe.Config{}))
	matcher.ShareValues([]condition.Argument{{Text: `topic("range").data > 1`, Type: condition.BoolArgument, Freshness: `{"limits":true}`}})
	now := 100.0
	var latest proximity.Value
	session := matcher.NewSession(subscribe.SessionConfig{
		Robot: "r0", Live: true, Arrival: func() float64 { return now }, Emit: func(*subscribe.Matched) {},
		Report: func(r proximity.Report) {
			if r.Values != nil {
				latest = r.Values.List[0]
			}
		},
	})
	session.Inputs().Server = input.RealServer
	session.Up([]*player.Device{&stream})
	for _, want := range []int64{proximity.Never, 100_700_000} {
		now += 0.1
		session.Arrive(player.Reading{Device: &stream, Subtype: iface.DataTopicMessage, Time: now, Payload: &iface.TopicData{Data: make([]byte, 8)}})
		session.Flush()
		if latest.Until != want {
			t.Errorf("at %.1f s the value is %+v, want it until %d", now, latest, want)
		}
	}
}
