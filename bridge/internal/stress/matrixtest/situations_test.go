package matrixtest

import (
	"cmp"
	"math"
	"slices"
)

// Times are in s since the controllers began.
const (
	earlyAt = 3.0 // a cause has had its effect before the interruption
	breakAt = 7.0
	soonAt  = 7.5 // a cause falls into the interruption
)

// Speeds are in m/s.
const (
	cruise   = 0.5
	slowed   = 0.3   // by the manual's recipes
	approach = 0.09  // it cannot cross a whole zone while no stop reaches it
	creep    = 0.005 // it stays in its zone for a whole run
	stands   = 0.0
)

// The manual's zones span this range of x, in m.
const zoneStart, zoneEnd = 1.0, 3.0

// route is a robot's task. Robots drive on parallel lines, 1 m apart.
type route struct {
	x          float64 // m, its origin
	isOncoming bool    // it drives toward lower x
	asks       float64 // m/s
	ends       float64 // m/s in the end, if nothing interrupts
}

// setup is what the situations of a recipe share.
type setup struct {
	recipe    string
	input     input   // which triggers the rule, and which can fail
	timeout   float64 // s, of that input; 0: the default at 10 Hz
	window    float64 // s
	scanners  int
	publishes *publication
	readsPose bool
	isROS     bool
}

// situation is a recipe with robots, events and their undisturbed outcome.
type situation struct {
	setup
	name        string
	routes      []route
	events      []event
	usesGateway bool
	// invariant judges a race, in place of the comparison with the undisturbed run.
	invariant func(situation, outcome) error
}

func (s situation) String() string { return s.recipe + "/" + s.name }

// reactionTime returns the timeout and one period, in s.
func (s setup) reactionTime() float64 {
	if s.input == program {
		return cmp.Or(s.timeout, 3*programPeriod) + programPeriod
	}
	return cmp.Or(s.timeout, 0.5) + period
}

// event happens to the first robot, or to the publisher.
type event struct {
	at float64
	do func(*world)
}

func change(at float64, edit func(*state)) event {
	return event{at, func(w *world) { w.robots[0].change(edit) }}
}

func wallAhead(at, distance float64) event {
	return change(at, func(s *state) { s.wall = s.travel + distance })
}

func trigger(at float64, isTriggered bool) event {
	return event{at, func(w *world) {
		if w.publisher != nil {
			w.publisher.trigger(isTriggered)
			return
		}
		w.robots[0].change(func(s *state) { s.isTriggered = isTriggered })
	}}
}

func fail(at float64, in input, f fault) event {
	if in == program {
		return event{at, func(w *world) { w.publisher.fail(f) }}
	}
	return change(at, func(s *state) {
		s.failed = in
		s.fault = f
	})
}

func removeScanner(w *world) {
	r := w.robots[0]
	r.disconnect()
	r.change(func(s *state) { s.scanners-- })
	r.reconnect()
}

func (s setup) with(name string, routes []route, events ...event) situation {
	return situation{setup: s, name: name, routes: routes, events: events}
}

// alone has one robot, which reaches the zones after 4 s.
func (s setup) alone(name string, ends float64, events ...event) situation {
	return s.with(name, []route{{x: -1, asks: cruise, ends: ends}}, events...)
}

// faults lets the input of a situation fail in each way.
func faults(base situation) (all []situation) {
	for _, f := range []fault{dead, late, hung} {
		if f == late && base.input == program {
			continue // see publishedSituations
		}
		s := base
		s.name = string(f)
		s.events = append(slices.Clone(base.events), fail(earlyAt, s.input, f))
		all = append(all, s)
	}
	return all
}

// wallSituations are for a rule that stops a robot at a distance from a wall.
func wallSituations(s setup, distance float64) []situation {
	s.input = scanner
	s.scanners = 1
	failing := s.alone("", stands)
	if s.recipe == "ignore" { // only a limit that has begun outlasts its input
		failing.events = []event{wallAhead(earlyAt-1, 0.4)}
	}
	return append(faults(failing),
		s.alone("clear", cruise),
		s.alone("active", stands, wallAhead(earlyAt, 0.4)),
		s.alone("imminent", stands, wallAhead(0, cruise*soonAt+distance)))
}

// levelSituations are for a rule that limits a robot to a speed while its input is triggered.
func levelSituations(s setup, limit float64) []situation {
	return []situation{
		s.alone("clear", cruise),
		s.alone("active", limit, trigger(earlyAt, true)),
		s.alone("imminent", limit, trigger(soonAt, true)),
	}
}

func scannerSituations() []situation {
	obstacle := setup{recipe: "obstacle", input: scanner, scanners: 2}
	scan := map[string]any{"ranges": slices.Repeat([]float64{5}, 31), "max_range": 8}
	published := setup{recipe: "obstacle", input: program, scanners: 1, publishes: &publication{kind: "laser", index: 1, idle: scan}}
	restart := setup{recipe: "restart", scanners: 1, window: 4}
	hysteresis := setup{recipe: "hysteresis", scanners: 1}
	ignore := setup{recipe: "ignore", scanners: 1}
	blocked := wallAhead(earlyAt, 0.4)
	return slices.Concat(
		wallSituations(obstacle, 1),
		wallSituations(setup{recipe: "brake"}, 1),
		wallSituations(restart, 1),
		wallSituations(hysteresis, 1),
		wallSituations(ignore, 1),
		wallSituations(setup{recipe: "for", window: 1.5}, 1-1.5*cruise),
		wallSituations(setup{recipe: "wall", isROS: true}, 0.6),
		[]situation{
			obstacle.alone("ending", cruise, blocked, wallAhead(soonAt, math.Inf(1))),
			obstacle.alone("missing", stands, event{earlyAt, removeScanner}),
			published.alone("published-dead", stands, fail(earlyAt, program, dead)),
			restart.alone("ending", cruise, blocked, wallAhead(breakAt-0.2, math.Inf(1))),
			hysteresis.alone("between", stands, blocked, wallAhead(earlyAt+1, 1.5)),
			hysteresis.alone("ending", cruise, blocked, wallAhead(soonAt, math.Inf(1))),
			ignore.alone("clear-and-dead", cruise, fail(earlyAt, scanner, dead)),
		})
}

func deviceSituations() []situation {
	lowBattery := setup{recipe: "low-battery", input: battery}
	all := slices.Concat(levelSituations(lowBattery, stands), faults(lowBattery.alone("", stands)))
	for _, recipe := range []string{"rest", "count", "all-rest"} {
		rest := setup{recipe: recipe, input: odometry, window: 12}
		all = append(all, rest.alone("ending", cruise, trigger(earlyAt, true), trigger(earlyAt+1, false)))
		if recipe == "rest" {
			all = slices.Concat(all, levelSituations(rest, stands), faults(rest.alone("", stands)))
		}
	}
	return all
}

func topicSituations() []situation {
	driverError := setup{recipe: "driver-error", input: diagnostics, timeout: 3, window: 2, isROS: true}
	raised := setup{recipe: "raised", input: lift, timeout: 60, isROS: true}
	exit := change(earlyAt+1, func(s *state) { s.hasNodeEnded = true })
	return slices.Concat(
		levelSituations(driverError, stands),
		faults(driverError.alone("", stands, trigger(earlyAt-1, true))),
		levelSituations(raised, slowed),
		faults(raised.alone("", slowed, trigger(earlyAt-1, true))),
		[]situation{
			driverError.alone("exited", stands, trigger(earlyAt, true), exit),
			driverError.alone("ending", cruise, trigger(earlyAt, true), trigger(soonAt, false)),
		})
}

func switchOf(robot, field string, idle bool) *publication {
	return &publication{robot: robot, idle: map[string]any{field: idle}, triggered: map[string]any{field: !idle}}
}

func buttonSituations(recipe, robot string) []situation {
	s := setup{recipe: recipe, input: program, timeout: 1, publishes: switchOf(robot, "pressed", false)}
	return append(faults(s.alone("", stands)),
		s.alone("clear", cruise),
		s.alone("active", stands, trigger(earlyAt, true), trigger(earlyAt+1, false)),
		s.alone("imminent", stands, trigger(soonAt, true), trigger(soonAt+1, false)))
}

func doorSituations() []situation {
	s := setup{recipe: "door", input: program, readsPose: true, publishes: switchOf("door", "open", true)}
	s.publishes.freezes = true // it is declared to report events, so mere silence is no fault
	quiet := s
	quiet.publishes = switchOf("door", "open", true)
	quiet.publishes.isChangesOnly = true
	inside := []route{{x: 1.5, asks: creep, ends: creep}}
	closed := trigger(0, true)
	return append(faults(s.alone("", stands)),
		s.with("clear", inside),
		quiet.with("changes-only", inside),
		s.alone("active", stands, closed),
		s.alone("ending", cruise, closed, trigger(breakAt+3, false)),
		s.with("imminent", []route{{x: zoneStart - approach*soonAt, asks: approach}}, closed))
}

func laneSituations() []situation {
	s := setup{recipe: "lane", input: odometry, readsPose: true}
	owner := route{x: 2, asks: creep, ends: creep}
	oncoming := route{x: zoneEnd + 1, isOncoming: true, asks: cruise}
	race := s.with("race", []route{
		{x: zoneStart - cruise*soonAt, asks: cruise, ends: cruise},
		{x: zoneEnd + cruise*(soonAt+0.4), isOncoming: true, asks: cruise, ends: cruise},
	})
	race.invariant = oneRobotInLane
	race.window = (zoneEnd - zoneStart) / cruise // the loser waits for the winner
	return append(faults(s.with("", []route{{x: 2, asks: creep}, oncoming})),
		s.with("clear", []route{owner, {x: 10, asks: cruise, ends: cruise}}),
		s.with("active", []route{{asks: cruise}, owner}),
		s.with("owner", []route{owner, oncoming}),
		s.with("imminent", []route{{x: zoneStart - approach*soonAt, asks: approach}, owner}),
		race)
}

func proximitySituations() []situation {
	s := setup{recipe: "slow-near-robots", input: odometry, readsPose: true}
	passing := route{asks: cruise, ends: cruise}
	const reach = 1.1 // m before a parked robot, where the limit begins
	return append(faults(s.with("", []route{{asks: cruise, ends: slowed}, {x: -10}})),
		s.with("clear", []route{passing, {x: -10}}),
		s.with("active", []route{passing, {x: cruise*(breakAt-1) + reach}}),
		s.with("imminent", []route{passing, {x: cruise*soonAt + reach}}))
}

// withGatewayPrograms repeats two recipes with a Player program as the controller.
func withGatewayPrograms(all []situation) []situation {
	repeated := []string{"obstacle/clear", "obstacle/active", "obstacle/imminent", "emergency/clear", "emergency/active"}
	for _, s := range all {
		if slices.Contains(repeated, s.String()) {
			s.name += "-gateway"
			s.usesGateway = true
			all = append(all, s)
		}
	}
	return all
}

var situations = withGatewayPrograms(slices.Concat(
	scannerSituations(),
	deviceSituations(),
	topicSituations(),
	stopTopicSituations(),
	guessSituations(),
	buttonSituations("emergency", ""),
	buttonSituations("stop-all", "button"),
	doorSituations(),
	publishedSituations(),
	laneSituations(),
	proximitySituations(),
))
