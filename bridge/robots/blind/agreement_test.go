package blind_test

import (
	"cmp"
	"math"
	"slices"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/extensions/clip"
	"callboard/bridge/recording/query"
	"callboard/bridge/robots/blind"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// A robot reports at 10 Hz for 20 s, and sees an obstacle from 15 to 16 s. Times are from its start.
const (
	firstStamp = 100.0
	runLength  = 20.0
	obstacleAt = 15.0
)

type message struct {
	device         *player.Device
	stamp, arrival float64 // an arrival of NaN drops it
	ranges         []float32
}

func (m *message) reading() player.Reading {
	if m.device.Interf == player.InterfaceLaser {
		scan := &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: m.ranges}
		return player.Reading{Device: m.device, Subtype: iface.DataLaserScan, Time: firstStamp + m.stamp, Payload: scan}
	}
	return player.Reading{Device: m.device, Subtype: iface.DataPosition2DState, Time: firstStamp + m.stamp, Payload: &iface.Position2DData{Vel: iface.Pose2D{Pa: 1}}}
}

// blindness is the one interval in which a reader was blind.
type blindness struct {
	cause    condition.Cause
	from, to float64
}

// note takes a state, apart from the wait for the first readings.
func (b *blindness) note(cause condition.Cause, at float64) {
	switch {
	case cause != "" && b.cause == "" && at > 0.2:
		*b = blindness{cause, at, runLength}
	case cause != "" && b.cause != "":
		b.to = runLength
	case b.to == runLength:
		b.to = at
	}
}

type inputFault struct {
	change    func(m *message) // of each scan
	link      bool             // it changes positions too
	published bool
	ahead     float64 // of the laser's clock
	want      blindness
}

// settling returns the time for which ticks may be blind, until a clock is known to be ahead.
func (f inputFault) settling() float64 {
	if f.ahead > 0 {
		return 1
	}
	return 0
}

func (f inputFault) messages() (devices []*player.Device, all []message) {
	base := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}, Robot: "r0"}
	laser := &player.Device{Addr: player.Addr{Interf: player.InterfaceLaser}, Robot: "r0", Annotation: player.Annotation{Published: f.published}}
	devices = []*player.Device{base, laser}
	for step := range int(10 * runLength) {
		for _, d := range devices {
			at := float64(step) / 10
			m := message{d, at, at, []float32{7, 5 + float32(step%2), 7}}
			if at >= obstacleAt && at < obstacleAt+1 {
				m.ranges[1] = 0.3
			}
			if f.change != nil && (d == laser || f.link) {
				f.change(&m)
			}
			if d == laser {
				m.stamp += f.ahead
			}
			if !math.IsNaN(m.arrival) {
				all = append(all, m)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b message) int { return cmp.Compare(a.arrival, b.arrival) })
	return devices, all
}

// live returns what a limit and a subscriber see in a broker.
func (f inputFault) live(t *testing.T, rule judge.Rule) (limit, subscriber blindness, stoppedAt float64) {
	matcher, _ := subscribe.New(subscribe.Config{})
	criteria, err := new(judge.Criteria).Revise(matcher, []judge.Rule{rule})
	if err != nil {
		t.Fatal(err)
	}
	criteria.Apply(matcher)
	now := 0.0
	monitor := criteria.NewMonitor("r0", judge.MonitorConfig{Clock: func() float64 { return now }, Changed: func(_ int, s judge.State, at float64) {
		if at > f.settling() {
			limit.note(s.Lack.Cause, at)
		}
		if s.Holds && stoppedAt == 0 {
			stoppedAt = at
		}
	}})
	world := matcher.NewOffline()
	session := monitor.Follow(subscribe.SessionConfig{Robot: "r0"}, world.NewSession)
	tracker := blind.NewTracker(matcher)
	sub, _ := matcher.Compile(protocol.Subscription{ID: "s", Condition: rule.When})
	tracker.Put(0, 1, sub, false)
	devices, messages := f.messages()
	monitor.Up()
	session.Up(devices)
	for step := range int(50 * runLength) {
		now = float64(step) / 50
		for ; len(messages) > 0 && messages[0].arrival <= now; messages = messages[1:] {
			session.Arrive(messages[0].reading())
		}
		world.Settle()
		monitor.Review(now)
		session.Review(now)
		tracker.SetRobots(map[string]*blind.Robot{"r0": {Name: "r0", Supply: session.Supply()}})
		for !tracker.Review() {
		}
		for _, m := range tracker.Report(time.Duration(now*1e9), 1, false) {
			causes := append(m.Causes, protocol.BlindCause{})
			subscriber.note(condition.Cause(causes[0].Cause), now)
		}
	}
	return limit, subscriber, stoppedAt
}

// recorded returns a limit's blindness, each rule's result and the clips in a query.
func (f inputFault) recorded(t *testing.T, rule judge.Rule) (limit blindness, results []judge.Result, clips []*clip.Clip) {
	q, err := query.New(query.Config{Rules: []judge.Rule{rule, {Name: "never", When: rule.When, Expect: judge.Never}}})
	if err != nil {
		t.Fatal(err)
	}
	cutter := clip.New(clip.Config{
		Robot: "r0", Pool: &clip.Pool{Bytes: 1 << 24}, Cut: func(c *clip.Clip) { clips = append(clips, c) },
		Rules: []*clip.Rule{{Name: "clip", Record: config.Record{Before: 1, After: 1, Longest: 9}, Compares: q.OnTicks()}},
	})
	r := q.NewRun().NewRobot("r0", query.Sink{
		Observe: func(a *view.Arrival, _ func(int) bool) { cutter.Observe(a) },
		Rule: func(rule int, s judge.State, at float64) {
			if rule == 0 {
				limit.note(s.Lack.Cause, at-firstStamp-f.ahead)
			} else if s.Holds {
				cutter.Rose(0)
			}
		},
	})
	devices, messages := f.messages()
	cutter.Up(devices)
	r.Up("", devices, false)
	for _, m := range messages {
		if err := cutter.Arrive(m.reading(), 0); err != nil {
			t.Fatal(err)
		}
		r.SetArrival(firstStamp + 0.01 + m.arrival)
		r.Arrive(m.reading())
	}
	r.End()
	cutter.Close(clip.Finished)
	return limit, q.Verdict([]*query.Robot{r}, runLength).Rules, clips
}

// TestReadersAgreeOnInputFaults tries each fault on a limit, a subscriber, coverage and a clip.
func TestReadersAgreeOnInputFaults(t *testing.T) {
	from := func(start float64, change func(*message)) func(*message) {
		return func(m *message) {
			if m.arrival > start && m.arrival < 10 {
				change(m)
			}
		}
	}
	drop := func(m *message) { m.arrival = math.NaN() }
	lag := func(m *message) { m.arrival = min(10, 2*m.arrival-5) }
	burst := func(m *message) { m.arrival = 10 }
	ranges := func(all ...float32) func(*message) { return func(m *message) { m.ranges = all } }
	pairs := func(m *message) { m.stamp = math.Floor(m.stamp*5+0.01) / 5 }
	nan := float32(math.NaN())
	for name, f := range map[string]inputFault{
		"healthy":               {},
		"stamps in pairs":       {change: pairs},
		"a clock 0.7 s ahead":   {ahead: 0.7},
		"a clock 3 s ahead":     {ahead: 3},
		"a clock 5 s ahead":     {ahead: 5},
		"dies":                  {change: from(5, drop), want: blindness{condition.Silent, 5.5, 10}},
		"dies after one scan":   {change: from(0, drop), want: blindness{condition.Silent, 0.5, 10}},
		"dies after five scans": {change: from(0.4, drop), want: blindness{condition.Silent, 0.9, 10}},
		"pairs, and dies":       {change: func(m *message) { pairs(m); from(5.1, drop)(m) }, want: blindness{condition.Silent, 5.6, 10}},
		"published, and dies":   {change: from(5, drop), published: true, want: blindness{condition.Silent, 5.5, 10}},
		"freezes":               {change: from(5, func(m *message) { m.stamp = 5 }), want: blindness{condition.Stale, 5.5, 10}},
		"lags":                  {change: from(5, lag), want: blindness{condition.Stale, 6.1, 10}},
		"late scans":            {change: from(5, burst), want: blindness{condition.Silent, 5.5, 10}},
		"a throttled link":      {change: from(5, lag), link: true, want: blindness{condition.Stale, 6.1, 10}},
		"a stalled link":        {change: from(5, burst), link: true, want: blindness{condition.Silent, 5.5, 10}},
		"empty scans":           {change: from(5, ranges()), want: blindness{condition.Unseen, 5.1, 10}},
		"scans of zeros":        {change: from(5, ranges(0, 0, 0)), want: blindness{condition.Unseen, 5.1, 10}},
		"scans of NaN":          {change: from(5, ranges(nan, nan, nan)), want: blindness{condition.Unseen, 5.1, 10}},
	} {
		for on, when := range map[string]string{"readings": "laser.min < 0.5", "ticks": "laser.min < 0.5 || nearest.distance < 0.5"} {
			t.Run(name+" on "+on, func(t *testing.T) { f.check(t, judge.Rule{Name: "limit", When: when, Limits: true}) })
		}
	}
}

func (f inputFault) check(t *testing.T, rule judge.Rule) {
	const step = 0.125
	agrees := func(reader string, got blindness, wait float64) {
		t.Helper()
		inTime := func(got, want float64) bool { return got > want-step && got < want+wait }
		if got.cause != f.want.cause || !inTime(got.from, f.want.from) || !inTime(got.to, f.want.to) {
			t.Errorf("%s: blind %+v, want %+v", reader, got, f.want)
		}
	}
	limit, subscriber, stoppedAt := f.live(t, rule)
	agrees("live limit", limit, step)
	agrees("subscriber", subscriber, 2)
	if math.Abs(stoppedAt-obstacleAt) > step {
		t.Errorf("the limit began at %g s, want %g s", stoppedAt, obstacleAt)
	}

	limit, results, clips := f.recorded(t, rule)
	agrees("recorded limit", limit, step)
	for _, r := range results {
		want := 1 - (f.want.to-f.want.from)/runLength
		if math.Abs(r.Coverage.Share-want) > (0.22+f.settling())/runLength {
			t.Errorf("%s: coverage %+v, want %g", r.Rule.Name, r.Coverage, want)
		}
	}
	if len(clips) != 1 || len(clips[0].Notes) > 0 {
		t.Fatalf("want one whole clip, got %d: %+v", len(clips), clips)
	}
	event := clips[0].Events[0] - firstStamp
	if rule.When == "laser.min < 0.5" { // on the laser's clock
		event -= f.ahead
	}
	if math.Abs(event-obstacleAt) > step {
		t.Errorf("the clip's event is at %g s, want %g s", event, obstacleAt)
	}
}
