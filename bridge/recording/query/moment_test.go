package query_test

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

type recordedMessage struct {
	player.Reading
	arrival float64
}

// randomRecording has a base and two scanners, each with its own rate and latency. One or all have an outage.
func randomRecording(random *rand.Rand) (all []recordedMessage) {
	outage := 102 + 3*random.Float64()
	failing := random.IntN(5)
	for i, d := range []*player.Device{base, frontLaser, rearLaser} {
		latency := []float64{0.002, 0.03, 0.75}[random.IntN(3)]
		period := 0.08 + 0.07*random.Float64()
		value := 3.0
		for stamp := 100 + random.Float64()/10; stamp < 110; stamp += period {
			if random.IntN(8) == 0 {
				value = 0.2 + 2*random.Float64()
			}
			if (failing == i || failing == 3) && stamp > outage && stamp < outage+2 {
				continue
			}
			m := player.Reading{Device: d, Subtype: iface.DataLaserScan, Time: stamp}
			m.Payload = &iface.LaserData{MinAngle: -0.1, MaxAngle: 0.1, Resolution: 0.1, MaxRange: 8, Ranges: []float32{3, float32(value), 3}}
			if d == base {
				m.Subtype = iface.DataPosition2DState
				m.Payload = &iface.Position2DData{Vel: iface.Pose2D{Px: value}}
			}
			all = append(all, recordedMessage{m, stamp + latency + random.Float64()/100})
		}
	}
	slices.SortFunc(all, func(a, b recordedMessage) int { return cmp.Compare(a.arrival, b.arrival) })
	if random.IntN(3) == 0 { // a log has no arrival times
		for i := range all {
			all[i].arrival = 0
		}
	}
	return all
}

type stateChange struct {
	state judge.State
	at    float64
}

// searched is all that a search has reported about one condition, which is also a rule.
type searched struct {
	robot   *query.Robot
	matches []float64
	spans   [][2]float64
	changes []stateChange
	result  judge.Result
}

func searchMessages(t *testing.T, messages []recordedMessage, when string, config query.Config) (s searched) {
	t.Helper()
	config.Subscriptions = []protocol.Subscription{{ID: "a", Condition: when}}
	config.Rules = []judge.Rule{{Name: "a", When: when, Expect: judge.Never, Limits: true}}
	config.Spans = true
	config.Bare = true
	q, err := query.New(config)
	if err != nil {
		t.Fatal(err)
	}
	s.robot = q.NewRun().NewRobot("r0", query.Sink{
		Notify: func(n *protocol.Notify) { s.matches = append(s.matches, n.Time) },
		Span:   func(_ int, from, to float64) { s.spans = append(s.spans, [2]float64{from, to}) },
		Rule:   func(_ int, state judge.State, at float64) { s.changes = append(s.changes, stateChange{state, at}) },
	})
	s.robot.Up("", []*player.Device{base, frontLaser, rearLaser}, false)
	for _, m := range messages {
		s.robot.SetArrival(m.arrival)
		s.robot.Arrive(m.Reading)
	}
	s.robot.Down()
	s.robot.End()
	s.result = q.Verdict([]*query.Robot{s.robot}, 110).Rules[0]
	return s
}

func (s searched) stateAt(time float64) (state judge.State) {
	for _, change := range s.changes {
		if change.at <= time {
			state = change.state
		}
	}
	return state
}

func TestOneAnswerForOneMoment(t *testing.T) {
	conditions := []string{"laser.min < 1", "position.speed > 1", "laser.min < 1 && position.speed > 1", "avg_over(position.speed, 1) > 1.2"}
	for seed := range 40 {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(uint64(seed), 0))
			messages := randomRecording(random)
			when := conditions[seed%len(conditions)]
			whole := searchMessages(t, messages, when, query.Config{})
			for range 5 {
				for _, time := range []float64{101 + 8*random.Float64(), messages[30+random.IntN(len(messages)-60)].Time} {
					printed := math.Round(time*1000) / 1000
					checkCutSearch(t, whole, searchMessages(t, messages, when, query.Config{To: &printed}), printed)
					checkExplanation(t, whole, searchMessages(t, messages, when, query.Config{To: &printed, Explains: true}), printed)
				}
			}
			for _, change := range whole.changes {
				if printed := math.Round(change.at*1000) / 1000; change.state.Blind() && printed > 101 && printed < 109 {
					checkExplanation(t, whole, searchMessages(t, messages, when, query.Config{To: &printed, Explains: true}), printed)
				}
			}
			for _, failure := range whole.result.Failures {
				if !searchMessages(t, messages, when, query.Config{To: &failure.Time, Explains: true}).robot.RisesAtEnd(0) {
					t.Errorf("the rule is not active at %v, where it is violated", failure.Time)
				}
			}
		})
	}
}

const halfMillisecond = 0.0005005

func checkCutSearch(t *testing.T, whole, cut searched, at float64) {
	t.Helper()
	last := at + halfMillisecond
	want := slices.DeleteFunc(slices.Clone(whole.matches), func(time float64) bool { return time > last })
	if !slices.Equal(cut.matches, want) {
		t.Errorf("to %v: got %d matches, want the whole search's %d", at, len(cut.matches), len(want))
	}
	isBroken := whole.result.Outcome == judge.Fail && whole.result.Failures[0].Time <= last
	if (cut.result.Outcome == judge.Fail) != isBroken {
		t.Errorf("to %v: %s, but the whole search has the failures %v", at, cut.result.Outcome, whole.result.Failures)
	}
	if len(cut.changes) > len(whole.changes) || !slices.Equal(cut.changes, whole.changes[:len(cut.changes)]) {
		t.Errorf("to %v: the whole search lacks some of the states %v", at, cut.changes)
	}
}

func checkExplanation(t *testing.T, whole, explained searched, at float64) {
	t.Helper()
	last := at + halfMillisecond
	state := explained.robot.Core().Statuses()[0].State
	if state != whole.stateAt(last) || !explained.robot.IsUp() {
		t.Errorf("at %v: the rule is %+v, want %+v; up: %v", at, state, whole.stateAt(last), explained.robot.IsUp())
	}
	x, err := explained.robot.ExplainCondition(0)
	if err != nil {
		t.Fatal(err)
	}
	isMatch := slices.ContainsFunc(whole.matches, func(time float64) bool { return math.Abs(time-at) <= halfMillisecond })
	isInEpisode := slices.ContainsFunc(whole.spans, func(s [2]float64) bool { return s[0] <= last && last < s[1] })
	// A reading with this stamp may arrive that much later.
	blindsSoon := slices.ContainsFunc(whole.changes, func(c stateChange) bool { return c.state.Blind() && c.at > at && c.at < at+0.77 })
	switch {
	case x.Value == nil && !state.Blind() && !blindsSoon:
		t.Errorf("at %v: unknown, but the search is not blind: %+v", at, x.Terms)
	case x.Value != nil && *x.Value != (isMatch || isInEpisode):
		t.Errorf("at %v: %v; a match: %v, in an episode: %v, state: %+v", at, *x.Value, isMatch, isInEpisode, state)
	}
}

func TestMomentOfARepeatedClock(t *testing.T) {
	var messages []recordedMessage
	for _, speed := range []float64{0.5, 2} {
		for step := range 200 {
			payload := &iface.Position2DData{Vel: iface.Pose2D{Px: speed}}
			reading := player.Reading{Device: base, Subtype: iface.DataPosition2DState, Time: 100 + float64(step)/10, Payload: payload}
			messages = append(messages, recordedMessage{Reading: reading})
		}
	}
	cut := searchMessages(t, messages, "position.speed > 1", query.Config{To: new(103.0)})
	if len(cut.matches) != 31 || cut.result.Coverage.Share != 1 || !slices.Equal(cut.spans, [][2]float64{{100, 103}}) {
		t.Errorf("got %d matches, the spans %v and %+v", len(cut.matches), cut.spans, cut.result.Coverage)
	}
	robot := searchMessages(t, messages, "position.speed > 1", query.Config{To: new(103.0), Explains: true}).robot
	if reading, _ := robot.BaseReading(); reading.Speed != 0.5 || reading.Time != 103 || !robot.RepeatsEnd() {
		t.Errorf("got %+v, want the first reading at 103 s", reading)
	}
}

func TestMomentBetweenEvents(t *testing.T) {
	button := device(player.InterfaceBumper)
	rule := judge.Rule{Name: "a", When: "bumper.any", For: 2, Timeout: 100, Limits: true}
	for to, want := range map[float64]bool{111: false, 115: true} {
		q, err := query.New(query.Config{Rules: []judge.Rule{rule}, To: &to, Explains: true})
		if err != nil {
			t.Fatal(err)
		}
		r := q.NewRun().NewRobot("r0", query.Sink{})
		r.Up("", []*player.Device{button}, false)
		for i, time := range []float64{100, 110, 140} {
			r.Arrive(player.Reading{Device: button, Subtype: iface.DataBumperState, Time: time, Payload: &iface.BumperData{Bumpers: []uint8{uint8(i % 2)}}})
		}
		r.End()
		if state := r.Core().Statuses()[0].State; state != (judge.State{Holds: want}) {
			t.Errorf("at %v: got %+v, want it to hold: %v", to, state, want)
		}
	}
}
