package lawtest

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
)

// Times are in ms.
const (
	start   = 10_000
	settled = 14_000 // the windows have filled
	end     = 24_000
	step    = 100
)

// sensor is a device of a robot.
type sensor struct {
	kind  string
	index uint16
}

var (
	base    = sensor{"position", 0}
	laser   = sensor{"laser", 0}
	laser1  = sensor{"laser", 1}
	sonar   = sensor{"sonar", 0}
	bumper  = sensor{"bumper", 0}
	bumper1 = sensor{"bumper", 1}
)

// value is what any sensor reports. Each kind uses some fields.
type value struct {
	x, y, speed float64
	ranges      [6]float32
	isOn        bool // stalled or pressed
}

type reading struct {
	time  int
	robot string
	sensor
	value
}

// trace is the readings of some robots, in the order of their arrival.
type trace []reading

func (t trace) sorted() trace {
	slices.SortStableFunc(t, func(a, b reading) int { return cmp.Compare(a.time, b.time) })
	return t
}

func (t trace) without(drops func(reading) bool) trace {
	return slices.DeleteFunc(slices.Clone(t), drops)
}

func (t trace) changed(change func(*reading)) trace {
	changed := slices.Clone(t)
	for i := range changed {
		change(&changed[i])
	}
	return changed
}

// withEvents drops the readings of bumpers that repeat the previous one.
func (t trace) withEvents() trace {
	type device struct {
		robot string
		sensor
	}
	last := map[device]bool{}
	return t.without(func(r reading) bool {
		was, isKnown := last[device{r.robot, r.sensor}]
		last[device{r.robot, r.sensor}] = r.isOn
		return r.kind == "bumper" && isKnown && was == r.isOn
	})
}

// rotated delays the readings of a kind by some ms. Those that pass the end move to the start.
func (t trace) rotated(kind string, delay int) trace {
	return t.changed(func(r *reading) {
		if r.kind == kind {
			r.time = start + (r.time-start+delay)%(end-start+step)
		}
	}).sorted()
}

// shuffled changes the order of the readings that share a stamp.
func (t trace) shuffled(random *rand.Rand) trace {
	shuffled := slices.Clone(t)
	random.Shuffle(len(t), func(i, j int) { shuffled[i], shuffled[j] = shuffled[j], shuffled[i] })
	return shuffled.sorted()
}

// timing says when the devices of a generated trace report, and for how long their values last.
type timing struct {
	periods   []int
	durations []int
	isAligned bool // all devices report at the start
}

var (
	// free devices have rates of their own.
	free = timing{periods: []int{50, 100}, durations: []int{300, 400, 700, 1100, 1700, 2600}}
	// stepped devices report in each step, as those of Stage do.
	stepped = timing{periods: []int{step}, durations: []int{100, 200, 300, 700, 1100}, isAligned: true}
	// coarse values change only at whole seconds, so that no state is shorter than a timeout.
	coarse = timing{periods: []int{step}, durations: []int{1000, 1000, 2000, 3000}, isAligned: true}
)

// randomValue returns a value whose speed is not 0, so that no base parks.
func randomValue(random *rand.Rand) value {
	v := value{
		x:     math.Round(300*random.Float64()) / 100,
		y:     math.Round(300*random.Float64()) / 100,
		speed: oneOf(random, 0.125, 0.5, 0.75, 1.25),
		isOn:  random.IntN(5) < 2,
	}
	level := oneOf(random, 2, 3, 6, 10)
	for i := range v.ranges {
		v.ranges[i] = float32(level+random.IntN(5)) / 4
	}
	return v
}

func randomTrace(random *rand.Rand, robots int, sensors []sensor, times timing) (t trace) {
	for n := range robots {
		for _, i := range random.Perm(len(sensors)) {
			period := oneOf(random, times.periods...)
			first := start
			if !times.isAligned {
				first += random.IntN(period)
			}
			var v value
			until := 0
			for time := first; time <= end; time += period {
				if time >= until {
					v = randomValue(random)
					until = time + oneOf(random, times.durations...)
				}
				t = append(t, reading{time, fmt.Sprint("r", n), sensors[i], v})
			}
		}
	}
	return t.sorted()
}

// steady returns a device's readings with one value, from one time up to another.
func steady(robot string, s sensor, from, to, period int, v value) (t trace) {
	for time := from; time < to; time += period {
		t = append(t, reading{time, robot, s, v})
	}
	return t
}

func joined(parts ...trace) trace { return slices.Concat(parts...).sorted() }

func scan(distance float32) value {
	return value{ranges: [6]float32{distance, distance, distance, distance, distance, distance}}
}
