package robottest

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"callboard/bridge/config"
)

// Times are in s from the start of a schedule, and distances in m.
const (
	step      = 0.01
	faultsEnd = 20 // no fault begins later
	duration  = 36
	speed     = 0.5 // m/s, at which controllers drive
	reach     = 1.5 // of the obstacle rules
)

type faultKind string

const (
	dropScans    faultKind = "drop"
	freezeScans  faultKind = "freeze"
	lagScans     faultKind = "lag"          // they fall behind at half speed, by up to size
	lagOdometry  faultKind = "lag odometry" // likewise
	spoilScans   faultKind = "invalid"
	dropOdometry faultKind = "drop odometry"
	loseScanner  faultKind = "lose scanner" // it is silent, and later connections do not list it
	freezeClock  faultKind = "freeze clock"
	stepClock    faultKind = "step clock" // by size
	throttle     faultKind = "throttle"   // the link carries the share size of the traffic
	stall        faultKind = "stall"
	jitter       faultKind = "jitter"
	slowClients  faultKind = "slow clients" // they keep the connection's goroutine busy
	pause        faultKind = "pause"
	disconnect   faultKind = "disconnect"
	newWorld     faultKind = "new world" // the simulator restarts, with one scanner
	reload       faultKind = "reload"
	restart      faultKind = "restart"
	takeover     faultKind = "takeover"
	hold         faultKind = "hold"
	press        faultKind = "press"
)

// fault is a fault, or an operator's act.
type fault struct {
	kind     faultKind
	robot    int // if it concerns only one
	from, to float64
	size     float64
}

func (f fault) String() string {
	return fmt.Sprintf("%s(r%d, %.2f to %.2f, %g)", f.kind, f.robot, f.from, f.to, f.size)
}

func (f fault) overlaps(other fault) bool { return f.from <= other.to && other.from <= f.to }

// schedule is all that is drawn before a run.
type schedule struct {
	seed      uint64
	robots    int
	simulated bool
	pace      float64 // of the robots' time
	scanners  int     // of each robot, 1 or 2
	streams   bool    // controllers repeat their velocity; otherwise they send only changes
	clocks    clocks
	rules     [2][]config.Rule
	faults    []fault
}

// kind biases schedules toward some faults.
type kind struct {
	name      string
	simulated bool
	faults    []faultKind
	marks     []string // situations that an ordinary test run must reach

	hasOwnClocks, isRelayed bool // see clocks
	isAimed                 bool // see schedule.aim
}

var (
	sensorFaults = []faultKind{dropScans, freezeScans, lagScans, spoilScans, dropOdometry}
	linkFaults   = []faultKind{throttle, stall, jitter, slowClients, disconnect}
	brokerFaults = []faultKind{reload, restart, takeover}
	orders       = []faultKind{hold, press}
	timingFaults = slices.Concat(sensorFaults, linkFaults, brokerFaults, []faultKind{lagScans, lagOdometry, stepClock, stepClock, press})
)

var kinds = []kind{
	{name: "Sensors", faults: sensorFaults, marks: []string{"blind subscriber", "same coverage", "clip", "why limit", "why blind"}},
	{name: "Clocks", faults: []faultKind{stepClock, stepClock, freezeClock, lagScans, dropScans, throttle}, marks: []string{"same coverage"}},
	{name: "Reconnects", faults: []faultKind{disconnect, disconnect, freezeScans, lagScans, lagOdometry, loseScanner, stepClock}, marks: []string{"remedy"}},
	{name: "Orders", faults: slices.Concat(orders, orders, brokerFaults, linkFaults), marks: []string{"held", "latched", "why hold", "why latch"}},
	{name: "Buttons", faults: []faultKind{press, press, stepClock, stepClock, freezeClock, reload}, marks: []string{"latched"}},
	{name: "Pauses", simulated: true, faults: []faultKind{pause, pause, newWorld, freezeScans, stall}, marks: []string{"paused", "resumed"}},
	{name: "Simulation", simulated: true, faults: slices.Concat(sensorFaults, linkFaults, brokerFaults, orders, []faultKind{pause, newWorld})},
	{name: "Everything", faults: slices.Concat(sensorFaults, linkFaults, brokerFaults, orders, []faultKind{stepClock, freezeClock, loseScanner, lagOdometry})},
	{name: "OwnClocks", hasOwnClocks: true, faults: slices.Concat(timingFaults, []faultKind{freezeClock})},
	{name: "Passthrough", isRelayed: true, faults: slices.DeleteFunc(slices.Clone(timingFaults), func(k faultKind) bool { return k == stepClock })},
	{name: "Aimed", isAimed: true, faults: orders},
	{name: "AimedOwnClocks", isAimed: true, hasOwnClocks: true, faults: orders},
	{name: "Restarts", faults: []faultKind{restart, restart, lagScans, lagOdometry, freezeScans, dropScans, stepClock, freezeClock}},
}

const (
	obstacleRule = 0 // index in each list of rules
	crashRule    = 2
	restartAfter = 2 // the window of a rule
)

func pick[T any](random *rand.Rand, values ...T) T { return values[random.IntN(len(values))] }

func drawRules(random *rand.Rand) []config.Rule {
	near := fmt.Sprint("laser.min < ", reach)
	stop := &config.Limit{Forward: new(0.0)}
	obstacle := pick(random,
		config.Rule{When: near, Limit: stop},
		config.Rule{When: near, Limit: stop, For: 0.2},
		config.Rule{When: fmt.Sprint("corridor(laser, 0.6) < ", reach), Limit: stop},
		config.Rule{When: fmt.Sprintf("min_over(laser.min, %d) < %g", restartAfter, reach), Limit: stop},
		config.Rule{When: near, Limit: &config.Limit{Computed: config.Computed{Forward: "laser.min - 1.3"}}},
	)
	obstacle.Name = "obstacle"
	obstacle.Record = &config.Record{Before: 1, After: 1, Longest: 5}
	return []config.Rule{
		obstacle,
		{Name: "button", When: `topic("estop").data > 0`, For: pick(random, 0, 0.2, 2), Latch: true},
		{Name: "no-crash", When: "position.stall", Expect: "never"},
	}
}

func draw(k kind, seed uint64) *schedule {
	random := rand.New(rand.NewPCG(seed, 1))
	s := &schedule{seed: seed, robots: 1 + random.IntN(2), simulated: k.simulated, pace: 1, streams: random.IntN(3) > 0}
	s.scanners = 1 + random.IntN(2)
	if k.simulated {
		s.pace = pick(random, 1, 1, 0.4, 2)
	}
	s.clocks = drawClocks(k, seed)
	s.rules[0] = drawRules(random)
	s.rules[1] = pick(random, s.rules[0], drawRules(random))
	center := 3 + random.Float64()*(faultsEnd-8)
	for range 1 + random.IntN(4) {
		f := drawFault(random, pick(random, k.faults...), center)
		f.robot = random.IntN(s.robots)
		if !slices.ContainsFunc(s.faults, func(other fault) bool { return excludes(f, other) || excludes(other, f) }) {
			s.faults = append(s.faults, f)
		}
	}
	if k.isAimed {
		s.aim(rand.New(rand.NewPCG(seed, 9)))
	}
	s.dropUnknowableFaults()
	return s
}

// aim replaces the faults by changes of the clock that are about as large as a scanner's delay, while
// devices or the link may be interrupted.
func (s *schedule) aim(random *rand.Rand) {
	around := func(middle, spread float64) float64 { return middle + spread*(2*random.Float64()-1) }
	size := around(2.5, 1)
	when := around(12, 1)
	s.robots = 1
	s.faults = []fault{{kind: lagScans, from: 2, to: pick(random, around(when+size, size), 22), size: size}}
	for range 1 + random.IntN(2) {
		seconds := around(size, 0.3)
		from := around(when, 1)
		f := pick(random, at(stepClock, from, seconds), at(stepClock, from, -seconds), during(freezeClock, from, from+seconds))
		if !slices.ContainsFunc(s.faults, func(other fault) bool { return excludes(f, other) }) {
			s.faults = append(s.faults, f)
		}
	}
	for _, k := range []faultKind{dropScans, dropOdometry, pick(random, disconnect, stall)} {
		if random.IntN(2) == 0 {
			s.faults = append(s.faults, during(k, around(when-1.5, 1.5), around(when+2, 2)))
		}
	}
}

// dropUnknowableFaults removes the faults that a broker finds when it first connects, after its own
// restart or to a world that has run for a while. It knows nothing of the time before: it misses no
// sensor, and takes the delay of one with its own clock for a difference of the clocks.
func (s *schedule) dropUnknowableFaults() {
	for _, start := range slices.Clone(s.faults) {
		outage := s.untilConnected(start)
		isUnknown := start.kind == restart || start.kind == newWorld && outage.to > start.to
		s.faults = slices.DeleteFunc(s.faults, func(f fault) bool {
			needsHistory := f.kind == lagScans && !s.clocks.datesScans() || f.kind == lagOdometry && !s.clocks.datesOdometry() || f.kind == loseScanner
			return isUnknown && needsHistory && f.overlaps(outage)
		})
	}
}

// untilConnected extends an outage by the faults that delay the next connection.
func (s *schedule) untilConnected(outage fault) fault {
	for range s.faults {
		for _, f := range s.faults {
			delaysConnection := f.kind == disconnect || f.kind == stall || f.kind == slowClients
			if delaysConnection && f.overlaps(outage) {
				outage.to = max(outage.to, f.to)
			}
		}
	}
	return outage
}

// drawFault keeps near a time, so that faults overlap.
func drawFault(random *rand.Rand, k faultKind, center float64) fault {
	f := fault{kind: k, from: center + 5*random.Float64()}
	f.to = f.from + pick(random, 0.3, 1, 3, 8)*(0.5+random.Float64()/2)
	switch k {
	case dropOdometry, dropScans:
		if length := f.to - f.from; f.from-center < 1 { // before the device has shown a steady rate
			f.from = 0.25 + (f.from-center)/4
			f.to = f.from + length
		}
	case stepClock:
		f.size = pick(random, -0.05, -0.4, -0.9, -1, -1.5, -30, -1000, 0.3, 0.9, 3, 1000)
		f.size += 1e-4 * (f.from - center) // exactly the same stamps again would be a driver's loop, not a step
		f.to = f.from
	case lagScans, lagOdometry:
		f.size = pick(random, 0.3, 1, 4, 4)
		f.from = center - 3*random.Float64()
		f.to = f.from + pick(random, 1.0, 4, 14)
	case throttle:
		f.size = pick(random, 0.3, 0.5, 0.8)
	case disconnect, newWorld, restart, takeover:
		f.to = f.from + pick(random, 0.05, 0.3, 1.5)
	case reload:
		f.to = f.from
	case loseScanner:
		f.to = pick(random, f.to, duration)
	}
	return f
}

// excludes reports the combinations that are not drawn.
func excludes(a, b fault) bool {
	switch a.kind {
	case restart:
		return b.kind == restart || b.kind == takeover
	case takeover:
		return b.kind == takeover
	case hold, press, lagScans, lagOdometry, freezeScans, freezeClock, throttle:
		return b.kind == a.kind && a.overlaps(b)
	}
	return false
}

// current returns a fault of a kind that lasts at a time. robot is -1 for one that concerns all.
func (s *schedule) current(k faultKind, robot int, now float64) (fault, bool) {
	for _, f := range s.faults {
		if f.kind == k && (robot < 0 || f.robot == robot) && f.from <= now && now < f.to {
			return f, true
		}
	}
	return fault{}, false
}

func (s *schedule) has(k faultKind, robot int, now float64) bool {
	_, found := s.current(k, robot, now)
	return found
}
