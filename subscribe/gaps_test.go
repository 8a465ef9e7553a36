package subscribe

import (
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

func TestSessionMatchesWhileADecidedWindowFills(t *testing.T) {
	for _, text := range []string{
		"position.x > (once(position.y > 0, 20) ? 3 : 5)",
		"position.x > 5 - count_over(position.y > 0, 20)",
		"let strayed = once(position.y > 0, 20); historically(strayed && position.x > 5, 0.2)",
	} {
		r := watching(t, protocol.Subscription{Condition: text, Trigger: protocol.TriggerRising})
		r.atXY(1, 0, 1)
		for step := range 5 {
			r.atXY(1.1+float64(step)/10, 8, 0)
		}
		if got := r.take(); len(got) != 1 {
			t.Errorf("%s: got %q, want one match", text, got)
		}
	}
}

func TestAStandbyKnowsOfEarlierGaps(t *testing.T) {
	for _, text := range []string{"max_over(laser.min, 3) < 9 && time > 4", "elapsed(laser.min < 1) > 3"} {
		r := watching(t, protocol.Subscription{Condition: text})
		for step := range 20 {
			r.sees(laser0, float64(step)/10, 0.5+float64(step)/10)
		}
		r.sees(laser0, 6, 5)
		r.SetHistories(r.Histories())
		r.sees(laser0, 6.1, 6)
		if got := r.take(); len(got) > 0 {
			t.Errorf("%s: got %q just after a gap", text, got)
		}
	}
}

func TestAStandbyEndsAGapInElapsedAtATrueSample(t *testing.T) {
	r := watching(t, protocol.Subscription{Condition: "elapsed(laser.min < 1) > 0.25"})
	for step := range 20 {
		r.sees(laser0, float64(step)/10, 0.5+float64(step)/100)
	}
	r.sees(laser0, 6, 5)
	r.SetHistories(r.Histories())
	for step := range 4 {
		r.sees(laser0, 6.1+float64(step)/10, 0.5+float64(step))
	}
	if got := r.take(); len(got) != 1 {
		t.Errorf("got %q, want a match 0.3 s after the near scan", got)
	}
}

func TestAStepBeforeAClockResetIsNoSampleAfterIt(t *testing.T) {
	r := watching(t, protocol.Subscription{Condition: "min_over(laser.min + position.x, 0.5) > 1"})
	battery := &player.Device{Addr: player.Addr{Interf: player.InterfacePower}}
	r.Up([]*player.Device{position0, laser0, battery})
	steps := func(from float64) {
		for step := range 10 {
			time := from + float64(step)/10
			r.atXY(time, 1, 0)
			r.sees(laser0, time, 1+float64(step))
		}
	}
	r.Pass(battery, iface.DataPowerState, 100)
	steps(100)
	r.atXY(101, 1, 0)
	r.Pass(battery, iface.DataPowerState, 0.1)
	r.take()
	steps(0.1)
	if got := r.take(); len(got) == 0 {
		t.Error("the window has not filled after the reset")
	}
}
