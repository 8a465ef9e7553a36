package subscribe

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"callboard/player"
	"callboard/subscribe/internal/immutable"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// lapCounter is a Meter that charges every lap.
type lapCounter struct {
	laps    map[Key]int
	charged func()

	isInstalling bool
	firstLaps    int // those while isInstalling
}

func (c *lapCounter) Start()    {}
func (c *lapCounter) Lap() bool { return true }

func (c *lapCounter) SetInstalling(isInstalling bool) { c.isInstalling = isInstalling }

func (c *lapCounter) Charge(payers []Key) {
	for _, key := range payers {
		c.laps[key]++
		if c.isInstalling {
			c.firstLaps++
		}
	}
	if c.charged != nil {
		c.charged()
	}
}

func meterOf(r *robot) *lapCounter {
	c := &lapCounter{laps: map[Key]int{}}
	r.SetMeter(c)
	return c
}

func install(t *testing.T, m *Matcher, key Key, specs ...protocol.Subscription) {
	t.Helper()
	var set []*Subscription
	for i, spec := range specs {
		spec.ID = string(rune('a' + i))
		set = append(set, compile(t, m, spec))
	}
	m.Install(key, set)
}

func TestOnlyNewIDsHaveFirstTests(t *testing.T) {
	m := newMatcher(t)
	r := newRobot(m, "r0")
	r.config.Initial = true
	r.sees(laser0, 1, 2)
	expectLaps := func(step string, areFirst bool, work func()) {
		t.Helper()
		meter := meterOf(r)
		work()
		want := 0
		if areFirst {
			want = meter.laps[1]
		}
		if meter.laps[1] == 0 || meter.firstLaps != want || meter.isInstalling {
			t.Errorf("%s has %d laps and %d first ones, want %d; isInstalling is left %t", step, meter.laps[1], meter.firstLaps, want, meter.isInstalling)
		}
	}
	install(t, m, 1, protocol.Subscription{Condition: "laser.min < 5", Trigger: "change"})
	expectLaps("a new id", true, r.Prime)
	r.Skip([]Key{1})
	r.Prime()
	r.Skip(nil)
	expectLaps("the end of a skip", false, r.Prime)
	install(t, m, 1, protocol.Subscription{Condition: "laser.min < 1", Trigger: "change"})
	expectLaps("an update", false, r.Prime)
}

func TestASkipClaimsNothingUnseen(t *testing.T) {
	const held = "0 2, 1 2, skip, 2 0, 3 0, resume, 4 2, 5 2, 6 2, 7 2"
	const passed = "0 0, 1 0, skip, 2 2, 3 0, resume, 4 0, 5 0, 6 0, 7 0"
	tests := map[string]struct {
		spec  protocol.Subscription
		steps string // "time x"
		want  string // times, with the state for change
	}{
		"every":              {protocol.Subscription{Condition: "P"}, "0 2, skip, 1 2, resume, 2 2", "0 2"},
		"for":                {protocol.Subscription{Condition: "P", For: 2}, held, "6 7"},
		"change":             {protocol.Subscription{Condition: "P", Trigger: "change"}, held, "0=true 1=false 4=true"},
		"change, still true": {protocol.Subscription{Condition: "P", Trigger: "change"}, "0 2, skip, 1 2, resume, 2 2", "0=true 0=false 1=true"},
		"change, false":      {protocol.Subscription{Condition: "P", Trigger: "change"}, passed, "0=false"},
		"rising":             {protocol.Subscription{Condition: "P", Trigger: "rising"}, held, "0 4"},
		"min_interval":       {protocol.Subscription{Condition: "P", MinInterval: 6}, held, "0 6"},
		"historically":       {protocol.Subscription{Condition: "historically(P, 2)"}, held, "6 7"},
		"not once":           {protocol.Subscription{Condition: "!once(P, 2)"}, passed, "6 7"},
		"count":              {protocol.Subscription{Condition: "count_over(P, 2) == 0"}, passed, "6 7"},
		"nested":             {protocol.Subscription{Condition: "!once(once(P, 1), 2)"}, passed, "7"},
		"never":              {protocol.Subscription{Condition: "!once(P)"}, passed, "0 1"},
		"always":             {protocol.Subscription{Condition: "historically(P)"}, held, "0 1"},
		"ever":               {protocol.Subscription{Condition: "once(P)"}, held, "0 1 4 5 6 7"},
		"ever, of a window":  {protocol.Subscription{Condition: "once(!once(P, 9))"}, "0 2, skip, 1 2, resume, 2 0, 3 0, 10 2, 11 2, 12 2", ""},
		"ever, of a window that the skip ends in": {protocol.Subscription{Condition: "once(!once(P, 9))"}, "0 2, skip, 1 2, 2 0, resume, 3 0, 10 2, 11 2, 12 2", ""},
		"age without a reading":                   {protocol.Subscription{Condition: "P && age(laser) > 3"}, held, "4 5 6 7"},
		"elapsed":                                 {protocol.Subscription{Condition: "elapsed(P) > 1.5"}, "0 2, 1 0, skip, 2 2, 3 0, resume, 4 0, 5 2, 6 0, 7 0", "7"},
		"age":                                     {protocol.Subscription{Condition: "P && age(position) < 1"}, held, "0 1 4 5 6 7"},
		"age beside a window":                     {protocol.Subscription{Condition: "elapsed(position.x > 9) > 1 || age(position) < 1"}, "0 2, skip, 1 2, resume, 2 2", "0 2"},
		"a new connection":                        {protocol.Subscription{Condition: "!once(P)"}, "0 0, skip, 1 2, resume, 2 0, up, 3 0", "0"},
		"select":                                  {protocol.Subscription{Condition: "position.x < 9", Select: map[string]string{"n": "count_over(position.x > 1, 1)"}}, "1 0, skip, 2 2, resume, 3 0, 4 0", `1{"n":0} 3{"n":null} 4{"n":0}`},
	}
	shorten := strings.NewReplacer("position2d:0@", "", " 1[a", "", "]", "")
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			m := newMatcher(t)
			test.spec.Condition = strings.ReplaceAll(test.spec.Condition, "P", "position.x > 1")
			install(t, m, 1, test.spec)
			r := newRobot(m, "r0")
			for step := range strings.SplitSeq(test.steps, ", ") {
				switch step {
				case "skip":
					r.Skip([]Key{1})
				case "resume":
					r.Skip(nil)
				case "up":
					r.Up([]*player.Device{position0})
				default:
					var time, x float64
					fmt.Sscan(step, &time, &x)
					r.at(time, x)
				}
			}
			if got := shorten.Replace(strings.Join(r.got, " ")); got != test.want {
				t.Errorf("got %q; want %q", got, test.want)
			}
		})
	}
}

func TestASkippedKeyCostsNothing(t *testing.T) {
	m := newMatcher(t)
	shared := protocol.Subscription{Condition: "laser.min < 5"}
	install(t, m, 1, shared)
	install(t, m, 2, shared,
		protocol.Subscription{Condition: "sector(laser, -70, 70) < 5"},
		protocol.Subscription{Condition: "laser.ranges[0] * laser.ranges[0] > laser.min"},
		protocol.Subscription{Condition: "avg_over(laser.ranges[7], 1) < 5"}, // each sample fails
		protocol.Subscription{Condition: "laser.min < 6", Select: map[string]string{"v": "laser.ranges[7]"}})
	r := newRobot(m, "r0")
	before := meterOf(r)
	r.sees(laser0, 1, 2)
	if before.laps[1] == 0 || before.laps[2] < before.laps[1]+4 {
		t.Errorf("laps by key: %v", before.laps)
	}
	r.take()
	failures := r.Stats().Failures

	r.Skip([]Key{2})
	after := meterOf(r)
	r.sees(laser0, 2, 2)
	expect(t, r, "laser:0@2 1[a]")
	if after.laps[2] > 0 || r.Stats().Failures != failures {
		t.Errorf("laps by key: %v; %d more failures", after.laps, r.Stats().Failures-failures)
	}
	for _, index := range r.index.byKind[view.KindLaser] {
		if immutable.Len(index.values) != 1 || immutable.Len(index.rest) != 0 {
			t.Errorf("readings visit %d values and %d conditions; want only laser.min", immutable.Len(index.values), immutable.Len(index.rest))
		}
	}
	if skipped := r.Skipped(); len(skipped) != 1 || !skipped[2].Ongoing || len(skipped[2].Conditions) != 0 {
		t.Errorf("Skipped() = %v; want the four conditions that only key 2 has", skipped)
	}

	r.Skip(nil)
	r.sees(laser0, 3, 2)
	if skipped := r.Skipped(); skipped[2].Ongoing || len(skipped[2].Conditions) != 1 {
		t.Errorf("Skipped() = %v; want only the window", skipped)
	}
	r.sees(laser0, 4, 2)
	if skipped := r.Skipped(); skipped != nil {
		t.Errorf("Skipped() = %v after the window", skipped)
	}
}

func TestASkipBeginsWithinAReading(t *testing.T) {
	m := newMatcher(t)
	var costly []protocol.Subscription
	for i := range 20 {
		costly = append(costly, protocol.Subscription{Condition: fmt.Sprintf("mean(filter(laser.ranges, # < %d)) < 5", 10+i)})
	}
	install(t, m, 1, costly...)
	install(t, m, 2, protocol.Subscription{Condition: "laser.min < 5"})
	r := newRobot(m, "r0")
	meter := meterOf(r)
	meter.charged = func() {
		if meter.laps[1] == 3 {
			r.Skip([]Key{1})
		}
	}
	r.sees(laser0, 1, 2)
	expect(t, r, "laser:0@1 2[a]")
}

// A switch is pressed at 1 s and released during a skip, and then sends nothing more.
func TestASkipOfEvents(t *testing.T) {
	m := newMatcher(t)
	install(t, m, 1,
		protocol.Subscription{Condition: "bumper.pressed == 0", Trigger: "change"},
		protocol.Subscription{Condition: "bumper.pressed == 1", Trigger: "rising", For: 3},
		protocol.Subscription{Condition: "historically(bumper.pressed == 0, 2)", Trigger: "rising"})
	r := newRobot(m, "r0")
	r.Up([]*player.Device{position0, switches["bumper.pressed"](0).Device})
	press := func(time float64, on byte) {
		reading := switches["bumper.pressed"](on)
		reading.Time = time
		r.Arrive(reading)
	}
	for tenths := range 120 {
		switch now := float64(tenths) / 10; tenths {
		case 0, 35:
			press(now, 0)
		case 10:
			press(now, 1)
		case 20:
			r.take()
			r.Skip([]Key{1})
		case 80:
			r.Skip(nil)
		}
		r.at(float64(tenths)/10, 0)
	}
	if got := r.take(); len(got) != 2 || got[0] != "bumper:0@3.5 1[a=true]" || !slices.Contains([]string{"bumper:0@9.9 1[c]", "bumper:0@9.95 1[c]"}, got[1]) {
		t.Errorf("got %q; want the release at once, and the window 2 s after the skip", got)
	}
}

func TestOneEventAfterASkipNotifiesOnce(t *testing.T) {
	m := newMatcher(t)
	install(t, m, 1,
		protocol.Subscription{Condition: "once(bumper.pressed == 1, 600)"},
		protocol.Subscription{Condition: "bumper.pressed == 1 || once(bumper.pressed == 2, 600)"})
	r := newRobot(m, "r0")
	r.Up([]*player.Device{position0, switches["bumper.pressed"](0).Device})
	for tenths := range 100 {
		now := float64(tenths) / 10
		switch tenths {
		case 0, 40:
			reading := switches["bumper.pressed"](byte(tenths / 40))
			reading.Time = now
			r.Arrive(reading)
		case 10:
			r.Skip([]Key{1})
		case 20:
			r.Skip(nil)
		}
		r.at(now, 0)
	}
	expect(t, r, "bumper:0@4 1[a b]")
}

func TestAStandbyKeepsWindowsBlind(t *testing.T) {
	m := newMatcher(t)
	install(t, m, 1, protocol.Subscription{Condition: "!once(position.x > 1, 2)"})
	active := newRobot(m, "r0")
	active.Skip([]Key{1})
	active.at(1, 2)
	active.at(2, 0)
	active.Skip(nil)
	active.at(2.5, 0)
	standby := newRobot(m, "r0")
	standby.SetHistories(active.Histories())
	standby.at(3, 0)
	standby.at(5, 0)
	expect(t, standby, "position2d:0@5 1[a]")
}

func TestAgeOfALaserThatDiesDuringASkip(t *testing.T) {
	m := newMatcher(t)
	install(t, m, 1, protocol.Subscription{Condition: "position.x > 1 && age(laser) > 4.5 && age(laser) < 5.5"})
	r := newRobot(m, "r0")
	r.sees(laser0, 0, 2)
	r.at(0, 2)
	r.Skip([]Key{1})
	r.sees(laser0, 1, 2)
	silent := *laser0
	silent.Annotation.Silent = true
	r.Changed(&silent)
	r.at(3, 2)
	r.Skip(nil)
	for time := 4.0; time < 10; time++ {
		r.at(time, 2)
	}
	expect(t, r, "position2d:0@6 1[a]")
}

func TestServeSeveralKeys(t *testing.T) {
	m := newMatcher(t)
	install(t, m, 1, protocol.Subscription{Condition: "laser.min < 5", Robots: []string{"r0"}}, protocol.Subscription{Condition: "position.x > 1", Robots: []string{"r0"}})
	install(t, m, 2, protocol.Subscription{Condition: "laser.min < 5", Robots: []string{"r1"}})
	r0 := newRobot(m, "r0")
	both := []*Session{r0.Session, newRobot(m, "r1").Session}
	if ServeSeveralKeys(both[:1]) || !ServeSeveralKeys(both) {
		t.Errorf("one robot: %t, both: %t; want only both", ServeSeveralKeys(both[:1]), ServeSeveralKeys(both))
	}
	r0.Skip([]Key{1})
	if ServeSeveralKeys(both) {
		t.Error("a skipped key counts")
	}
}

// A change subscription that begins during a skip has yet to report its first state.
func TestASkippedKeyIsNotWatched(t *testing.T) {
	m := newMatcher(t)
	r := newRobot(m, "r")
	r.Skip([]Key{1})
	install(t, m, 1, protocol.Subscription{Condition: "position.x > 1", Trigger: "change"})
	r.at(1, 0)
	if watched := len(r.policies.watching[view.KindPosition]); watched != 0 {
		t.Errorf("readings visit %d entries of the skipped key", watched)
	}
	r.Skip(nil)
	r.at(3, 0)
	if told := r.take(); len(told) != 1 {
		t.Errorf("after the skip, the key got %q; want its first state", told)
	}
}
