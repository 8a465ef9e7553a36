package subscribe

import (
	"fmt"
	"strings"
	"testing"

	"callboard/subscribe/protocol"
)

func TestReadingsAfterASkipCanDecide(t *testing.T) {
	for text, wantsMatch := range map[string]bool{
		"once(position.x > 1, 600)":                           true,
		"!historically(position.x < 1, 600)":                  true,
		"position.x > 1 || avg_over(position.speed, 600) > 5": true,
		"position.x > 1 && !once(position.x > 5, 600)":        false,
		"historically(position.x > 1, 600)":                   false,
		"once(!once(position.x > 5, 300), 300)":               false,
	} {
		m := newMatcher(t)
		install(t, m, 1, protocol.Subscription{Condition: text})
		r := newRobot(m, "r0")
		r.Skip([]Key{1})
		r.at(1, 7)
		r.at(2, 2)
		r.Skip(nil)
		r.at(3, 2)
		if got := r.take(); (len(got) > 0) != wantsMatch {
			t.Errorf("%s: got %q; want a match: %v", text, got, wantsMatch)
		}
	}
}

func TestRecoveryEndsWithoutTheInputOfAWindow(t *testing.T) {
	m := newMatcher(t)
	install(t, m, 1, protocol.Subscription{Condition: "once(bumper.any, 2) || position.x > 5"})
	r := newRobot(m, "r0")
	r.Skip([]Key{1})
	r.at(1, 0)
	r.Skip(nil)
	r.at(2, 0)
	if r.Skipped() == nil {
		t.Error("the window has recovered at once")
	}
	r.at(4, 0)
	if skipped := r.Skipped(); skipped != nil {
		t.Errorf("after the length of the window, the skip still shows as %v", skipped)
	}
}

func TestASkipBeginsWithinASelect(t *testing.T) {
	const selected = 20
	spec := protocol.Subscription{Condition: "laser.min < 5", Select: map[string]string{}}
	for i := range selected {
		spec.Select[fmt.Sprint("v", i)] = fmt.Sprintf("mean(filter(laser.ranges, # < %d))", 10+i)
	}
	m := newMatcher(t)
	install(t, m, 1, spec)
	r := newRobot(m, "r0")
	meter := meterOf(r)
	meter.charged = func() {
		if meter.laps[1] == selected/2 {
			r.Skip([]Key{1})
		}
	}
	r.sees(laser0, 1, 2)
	if got := strings.Join(r.take(), " "); got != "" {
		t.Errorf("after %d laps, got %s; want a lap for each value, and no notification", meter.laps[1], got)
	}
}
