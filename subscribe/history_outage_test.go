package subscribe

import (
	"testing"

	"callboard/player"
	"callboard/subscribe/condition"
	"callboard/subscribe/input"
	"callboard/subscribe/protocol"
)

// drive sends a pose every 0.1 s, from one time up to another, in tenths of a second.
func (r *robot) drive(from, to int, x float64) {
	for tenth := from; tenth < to; tenth++ {
		r.atXY(float64(tenth)/10, x, 0)
	}
}

func TestAlarmOnElapsedOutlastsAnOutage(t *testing.T) {
	devices := []*player.Device{position0}
	for name, c := range map[string]struct {
		interrupt func(m *Matcher, r *robot) *robot
		resumesAt int
		want      string
	}{
		"reconnect":           {func(_ *Matcher, r *robot) *robot { r.Down(); r.Up(devices); return r }, 1050, "position2d:0@111.1 1[a]"},
		"clock set back":      {func(_ *Matcher, r *robot) *robot { return r }, 500, "position2d:0@56.1 1[a]"},
		"reboot":              {func(_ *Matcher, r *robot) *robot { r.Down(); r.Up(devices); return r }, 10, "position2d:0@7.1 1[a]"},
		"session is replaced": {replaceSession, 1050, "position2d:0@111.1 1[a]"},
		"standby joins":       {joinStandby, 1050, "position2d:0@111.1 1[a]"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMatcher(t)
			install(t, m, 1, protocol.Subscription{Condition: "elapsed(position.x < 1) > 6", Trigger: protocol.TriggerRising})
			r := newRobot(m, "r0")
			var arrival float64
			r.Inputs().Server = input.RealServer
			r.config.Arrival = func() float64 { return arrival }
			drive := func(from, to int, x float64) {
				for tenth := from; tenth < to; tenth++ {
					arrival += 0.1
					r.drive(tenth, tenth+1, x)
				}
			}
			drive(1000, 1010, 0)
			drive(1010, 1030, 2)
			r = c.interrupt(m, r)
			arrival += 2
			drive(c.resumesAt, c.resumesAt+100, 2)
			expect(t, r, c.want)
		})
	}
}

func TestOutageEndsWithItsSubscription(t *testing.T) {
	m := newMatcher(t)
	for key := range Key(2) {
		install(t, m, key+1, protocol.Subscription{Condition: "elapsed(position.x < 1) > 6"})
	}
	r := newRobot(m, "r0")
	r.drive(10, 20, 0)
	r = replaceSession(m, r)
	for key := range Key(2) {
		m.Remove(key + 1)
		r.Prime()
		if got, want := len(r.feed.earlierOutages), 1-int(key); got != want {
			t.Errorf("%d outages are kept; want %d", got, want)
		}
	}
}

func replaceSession(m *Matcher, r *robot) *robot {
	r.Down()
	next := newRobot(m, "r0")
	next.Succeed(r.Session)
	return next
}

func joinStandby(m *Matcher, r *robot) *robot {
	r.Down()
	standby := newRobot(m, "r0")
	standby.SetHistories(r.Histories())
	standby.Up([]*player.Device{position0})
	return standby
}

func TestSubscribersLearnOfAGapButNotOfFilling(t *testing.T) {
	for text, wantsReport := range map[string]bool{
		"historically(position.x > 1, 6)":                       false,
		"historically(!once(position.x < 1, 3), 3)":             false,
		"historically(!once(position.x > 5, 3) || time < 8, 3)": false,
		"elapsed(position.x < 1) > 6":                           true,
	} {
		m := newMatcher(t)
		sub := compile(t, m, protocol.Subscription{ID: "a", Condition: text})
		m.Install(1, []*Subscription{sub})
		r := newRobot(m, "r0")
		reported := func(from, to int, x float64) (lack condition.Lack) {
			for tenth := from; tenth < to; tenth++ {
				r.drive(tenth, tenth+1, x)
				r.Review(float64(tenth) / 10)
				if found, ok := r.Supply().Windows[sub.Digest()]; ok {
					lack = found
				}
			}
			return lack
		}
		if lack := reported(10, 40, 0); lack.Cause != "" {
			t.Errorf("%s at the start: %v", text, lack)
		}
		r.Down()
		r.Up([]*player.Device{position0})
		if lack := reported(70, 160, 2); (lack.Cause != "") != wantsReport || lack.IsFilling() {
			t.Errorf("%s after a reconnect: %q; want a report: %v", text, lack, wantsReport)
		}
		if lack := reported(160, 170, 2); lack.Cause != "" {
			t.Errorf("%s in the end: %v", text, lack)
		}
	}
}
