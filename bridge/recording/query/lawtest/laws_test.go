package lawtest

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"callboard/subscribe/protocol"
)

var (
	streams    = []sensor{base, laser, sonar}
	withBumper = []sensor{base, laser, bumper}
	shortSpans = []float64{0.3, 0.5, 0.7, 1}
	wholeSpans = []float64{1, 2, 3}
)

// setting is what the cases of a law are drawn from.
type setting struct {
	sensors  []sensor
	timing   timing
	features features
	spans    []float64
	accepts  func(expression) bool // nil: any condition
}

// example is one case of a law.
type example struct {
	*rapid.T
	random    *rand.Rand
	condition expression
	readings  trace
}

func (x example) ask(readings trace) answer {
	return ask(x, question{condition: x.condition.String()}, readings)
}

func (s setting) check(t *testing.T, law func(example)) {
	t.Helper()
	rapid.Check(t, func(t *rapid.T) {
		random := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), rapid.Uint64().Draw(t, "stream")))
		g := generator{random: random, features: s.features, spans: s.spans, robots: 2 + random.IntN(2)}
		for _, sensor := range s.sensors {
			g.kinds = append(g.kinds, sensor.kind)
		}
		condition := g.draw(s.accepts)
		if !condition.comparesRobots() {
			g.robots = 1
		}
		law(example{t, random, condition, randomTrace(random, g.robots, s.sensors, s.timing)})
	})
}

func reads(words ...string) func(expression) bool {
	return func(e expression) bool { return e.mentions(words...) }
}

// The time in which r0 lacks a device.
const (
	gapStart = 15_000
	gapEnd   = 19_000
)

func inGap(r reading, s sensor) bool {
	return r.robot == "r0" && r.sensor == s && gapStart < r.time && r.time < gapEnd
}

// withoutChangeInTimeout keeps a device's value for the first 2 s of its gap. A timeout then excuses no difference.
func withoutChangeInTimeout(t trace, s sensor) trace {
	var last value
	return t.changed(func(r *reading) {
		if inGap(*r, s) && r.time < gapStart+2000 {
			r.value = last
		} else if r.robot == "r0" && r.sensor == s {
			last = r.value
		}
	})
}

// The exceptions to this law are left out: means, windows for which the gap is short, and parked bases.
// So are the expressions that ask about the readings themselves, such as age and prev.
func TestRemovingReadingsNeverGivesTheOpposite(t *testing.T) {
	words := map[sensor][]string{
		laser: {"laser"},
		base:  {"position", "inside", "moved", "nearest", "neighbours", "occupancy"},
	}
	for lost, words := range words {
		t.Run(lost.kind, func(t *testing.T) {
			setting{streams, coarse, windows | nested | proximate | fleet, wholeSpans, reads(words...)}.check(t, func(x example) {
				whole := withoutChangeInTimeout(x.readings, lost)
				want := x.ask(whole)
				got := x.ask(whole.without(func(r reading) bool { return inGap(r, lost) }))
				expectNone(x, x.condition.String(), difference(want, got, start, 0, areOpposite))
				expectNoFalseMatch(x, whole, got)
			})
		})
	}
}

// expectNoFalseMatch requires that each notification falls into a step for which the whole trace has one.
func expectNoFalseMatch(x example, whole trace, got answer) {
	want := x.ask(whole)
	for _, n := range got.notifications {
		isSame := func(w notification) bool { return w.robot == n.robot && w.time == n.time }
		if !slices.ContainsFunc(want.notifications, isSame) {
			x.Fatalf("%s: false match %v", x.condition, n)
		}
	}
}

func TestRemovingReadingsAtAnyRateNeverGivesTheOpposite(t *testing.T) {
	setting{streams, free, windows | proximate | fleet, wholeSpans, reads("laser")}.check(t, func(x example) {
		whole := withoutChangeInTimeout(x.readings, laser)
		holed := whole.without(func(r reading) bool { return inGap(r, laser) })
		expectNone(x, x.condition.String(), difference(x.ask(whole), x.ask(holed), gapStart+1000, 2*step, areOpposite))
	})
}

func TestCoveringAScannerNeverGivesTheOpposite(t *testing.T) {
	setting{streams, coarse, windows | fleet, wholeSpans, reads("laser")}.check(t, func(x example) {
		covered := x.readings.changed(func(r *reading) {
			if inGap(*r, laser) {
				r.value = scan(0)
			}
		})
		expectNone(x, x.condition.String(), difference(x.ask(x.readings), x.ask(covered), start, 0, areOpposite))
	})
}

func TestDeadLaserMatchesAsNoLaserDoes(t *testing.T) {
	setting{streams, free, proximate | counting, nil, reads("laser")}.check(t, func(x example) {
		diesAt := func(time int) answer {
			return x.ask(x.readings.without(func(r reading) bool { return r.robot == "r0" && r.sensor == laser && r.time >= time }))
		}
		dead := diesAt(gapStart)
		absent := diesAt(start)
		expectNoSurplus(x, x.condition.String(), absent, dead, gapStart+1000)
		expectNoSurplus(x, x.condition.String(), dead, absent, gapStart+1000)
	})
}

func TestOrderWithinAStepChangesNoState(t *testing.T) {
	for name, features := range map[string]features{"one robot": everything &^ (proximate | fleet), "several robots": everything} {
		t.Run(name, func(t *testing.T) { checkOrderWithinSteps(t, features) })
	}
}

func checkOrderWithinSteps(t *testing.T, features features) {
	readsTwo := func(e expression) bool {
		return e.mentions("laser") && e.mentions("position", "sonar", "inside", "moved")
	}
	setting{streams, stepped, features, shortSpans, readsTwo}.check(t, func(x example) {
		q := question{
			condition: x.condition.String(),
			trigger:   oneOf(x.random, protocol.TriggerRising, protocol.TriggerChange),
			wait:      oneOf(x.random, 0, 0, 0.3),
		}
		want := ask(x, q, x.readings).byStep()
		got := ask(x, q, x.readings.shuffled(x.random)).byStep()
		expectNoSurplus(x, fmt.Sprint(q), want, got, settled)
		expectNoSurplus(x, fmt.Sprint(q), got, want, settled)
		expectNone(x, fmt.Sprint(q), difference(want, got, settled, 0, areUnequal))
	})
}

// If a step lacks a reading that would have repeated the previous one, nothing changes.
func TestLosingARepeatedReadingChangesNoState(t *testing.T) {
	setting{streams, stepped, proximate | fleet, nil, reads("laser")}.check(t, func(x example) {
		var previous value
		holed := x.readings.without(func(r reading) bool {
			if r.robot != "r0" || r.sensor != laser {
				return false
			}
			isRepeated := r.value == previous
			previous = r.value
			return isRepeated && r.time > settled && r.time%700 == 0
		})
		form := oneOf(x.random, "%s && position.stall", "once(%s && position.stall, 0.5)")
		q := question{condition: node(form, x.condition).String(), trigger: protocol.TriggerChange}
		want := ask(x, q, x.readings).byStep()
		got := ask(x, q, holed).byStep()
		expectNoSurplus(x, q.condition, want, got, settled)
		expectNoSurplus(x, q.condition, got, want, settled)
	})
}

// An event does not wait for the rest of its step, nor does the end of a window wait for an event. So
// the bumpers change at other times than the streams do, and windows end in between.
func TestEventsLimitAsStreamsDo(t *testing.T) {
	isAcross := func(e expression) bool { return e.mentions("bumper") && e.comparesRobots() && e.hasWindow() }
	sparse := timing{periods: []int{step}, durations: []int{4000}, isAligned: true}
	spans := []float64{0.4}
	for name, s := range map[string]setting{
		"one robot":     {withBumper, sparse, windows | nested, spans, reads("bumper")},
		"long windows":  {withBumper, coarse, windows | proximate | fleet, wholeSpans, reads("bumper")},
		"across robots": {withBumper, sparse, windows | nested | proximate | fleet, spans, isAcross},
		"two bumpers":   {[]sensor{base, laser, bumper, bumper1}, sparse, windows | proximate | fleet, spans, reads("bumper")},
	} {
		t.Run(name, func(t *testing.T) {
			s.check(t, func(x example) {
				q := question{condition: x.condition.String(), hasEvents: true}
				offset := s.timing.durations[0] / 2
				readings := x.readings.rotated("bumper", offset)
				expectNone(x, q.condition, difference(x.ask(readings), ask(x, q, readings.withEvents()), start+offset+step, 3*step, areUnequal))
			})
		})
	}
}

// damaged has an outage of r0's laser, and bumpers that report only changes.
func damaged(t trace) trace {
	return t.withEvents().without(func(r reading) bool { return inGap(r, laser) })
}

func TestEquivalentFormsAgree(t *testing.T) {
	for name, rewrite := range map[string]func(expression) expression{
		"dual": expression.dual,
		"let":  func(e expression) expression { return node("let v = %s; v", e) },
	} {
		t.Run(name, func(t *testing.T) {
			setting{withBumper, free, everything &^ ages, shortSpans, nil}.check(t, func(x example) {
				readings := damaged(x.readings)
				want := ask(x, question{condition: x.condition.String(), hasEvents: true}, readings)
				got := ask(x, question{condition: rewrite(x.condition).String(), hasEvents: true}, readings)
				expectEqual(x, x.condition.String(), want, got)
			})
		})
	}
}

func TestShiftingTheClockChangesNoAnswer(t *testing.T) {
	const shift = min(1_700_000_000_000, math.MaxInt/2000*1000) // Unix time, if an int can hold it
	setting{withBumper, free, everything, shortSpans, nil}.check(t, func(x example) {
		q := question{condition: x.condition.String(), hasEvents: true}
		readings := damaged(x.readings)
		want := ask(x, q, readings)
		got := ask(x, q, readings.changed(func(r *reading) { r.time += shift }))
		for i := range got.notifications {
			got.notifications[i].time -= shift
		}
		expectNoSurplus(x, q.condition, want, got, start)
		expectNoSurplus(x, q.condition, got, want, start)
	})
}

func TestRenamingRobotsChangesNoAnswer(t *testing.T) {
	mirror := strings.NewReplacer("r0", "r9", "r1", "r8", "r2", "r7", "r9", "r0", "r8", "r1", "r7", "r2").Replace
	setting{streams, free, everything, shortSpans, expression.comparesRobots}.check(t, func(x example) {
		want := x.ask(x.readings)
		got := ask(x, question{condition: mirror(x.condition.String())}, x.readings.changed(func(r *reading) { r.robot = mirror(r.robot) }))
		for i := range got.notifications {
			got.notifications[i].robot = mirror(got.notifications[i].robot)
		}
		expectNoSurplus(x, x.condition.String(), want, got, start)
		expectNoSurplus(x, x.condition.String(), got, want, start)
	})
}

func TestUnreadDeviceChangesNoAnswer(t *testing.T) {
	lacksSonar := func(e expression) bool { return !e.mentions("sonar") }
	setting{streams, free, everything &^ ages, shortSpans, lacksSonar}.check(t, func(x example) {
		want := x.ask(x.readings)
		got := x.ask(x.readings.without(func(r reading) bool { return r.sensor == sonar }))
		expectNoSurplus(x, x.condition.String(), want, got, start)
		expectNoSurplus(x, x.condition.String(), got, want, start)
	})
}

// Nothing waits for the step of several scanners, so they change at other times than the base does.
func TestOrderOfScannersChangesNoLimit(t *testing.T) {
	setting{[]sensor{base, laser, laser1}, coarse, windows | proximate | fleet, wholeSpans, reads("laser")}.check(t, func(x example) {
		readings := x.readings.rotated("laser", 500)
		swapped := readings.changed(func(r *reading) {
			if r.kind == "laser" {
				r.index = 1 - r.index
			}
		})
		expectNone(x, x.condition.String(), difference(x.ask(readings), x.ask(swapped), settled, 3*step, areUnequal))
	})
}

func TestTermThatIsAlwaysTrueChangesNoLimit(t *testing.T) {
	setting{streams, coarse, windows | nested, wholeSpans, nil}.check(t, func(x example) {
		lifted := node(oneOf(x.random, `other("r0", %s)`, "%s && nearest.distance > 0", "%s && position.speed < 9"), x.condition).String()
		got := ask(x, question{condition: lifted}, x.readings)
		expectNone(x, lifted, difference(x.ask(x.readings), got, settled, 0, areOpposite))
	})
}

func TestLimitHoldsWhileSubscriptionIsTrue(t *testing.T) {
	setting{streams, free, everything &^ unbounded, shortSpans, nil}.check(t, func(x example) {
		q := question{condition: x.condition.String(), trigger: protocol.TriggerChange, wait: oneOf(x.random, 0, 0.4)}
		limit := ask(x, q, x.readings)
		subscription := answer{changes: map[string][]change{}}
		for _, n := range limit.notifications {
			c := change{n.time, isClear}
			if n.state {
				c.state = isHeld
			}
			subscription.changes[n.robot] = append(subscription.changes[n.robot], c)
		}
		expectNone(x, fmt.Sprint(q), difference(subscription, limit, settled, 0, areOpposite))
	})
}
