package condition

import (
	"math"
	"slices"

	"callboard/internal/concurrent"
	"callboard/subscribe/view"
)

// Function is a function of the schema. One row of functionTable defines it completely; a closure
// in builder only makes it faster.
type Function struct {
	Name string
	Args string // as the help text shows them
	Doc  string

	reads *callInputs
	// check checks a call's arguments and returns the type of its value.
	check func(*checker, call) (Type, *Error)
	run   implementation
}

// callInputs declares what a function reads of a robot, apart from the values of its arguments.
type callInputs struct {
	kinds view.Kinds // the readings that it uses without an argument for them
	// needs returns the fields and sectors that must be valid, and whether they are those of the
	// previous reading. It may be nil.
	needs func(c *checker, args []node) (needs []view.Need, prev bool)
}

// The inputs of functions.
var (
	onlyArguments = &callInputs{}
	readsPose     = &callInputs{kinds: view.KindPosition.Set() | view.KindPose.Set()}
	readsFrame    = &callInputs{kinds: view.KindNearest.Set()}
	readsOdometry = &callInputs{kinds: view.KindPosition.Set(), needs: odometryNeeds}
	readsSector   = &callInputs{needs: sectorNeeds}
	readsCorridor = &callInputs{needs: corridorNeeds}
)

// implementation says how a function is evaluated.
type implementation struct {
	// call evaluates it in expr's machine. If it is nil, the function is either built into that
	// machine, or a lookup.
	call     operation
	isLookup bool // its arguments are constant or resolved, so it always has a closure
	isLoop   bool // it evaluates a predicate for each element
	isCheap  bool // it takes constant time
	mayBeNil bool

	// A pure function of one or two numbers also serves closures and constant folding.
	unary  func(float64) float64
	binary func(a, b float64) float64
}

var asLookup = implementation{isLookup: true}

func ofNumber(f func(float64) float64) implementation {
	call := func(_ *machine, args []any) any { return f(mustNumber(args[0])) }
	return implementation{call: call, isCheap: true, unary: f}
}

func ofNumbers(f func(a, b float64) float64) implementation {
	call := func(_ *machine, args []any) any { return f(mustNumber(args[0]), mustNumber(args[1])) }
	return implementation{call: call, isCheap: true, binary: f}
}

// robotFunctions are those about one robot's readings, and mathematics.
func robotFunctions() []Function {
	return []Function{
		{"sector", "laser, from, to", "the nearest range between two bearings in degrees, counter-clockwise; max_range if there is none. Takes laser, sonar, prev.laser or prev.sonar", readsSector, checkSector, implementation{call: runSector}},
		{"corridor", "laser, w", "the distance along the robot's heading from its origin to the nearest return ahead, within a strip w metres wide, with the mount applied; max_range if there is none. Takes laser or prev.laser", readsCorridor, checkCorridor, implementation{call: runCorridor}},
		{"distance", "x, y", "the distance from the robot's base to a point in its odometry frame, in m", readsOdometry, numbersTo(2, Float), implementation{call: runDistance, isCheap: true}},
		{"inside", `"zone"`, "true if the robot's pose is in a zone defined in the broker's configuration", readsPose, checkInside, asLookup},
		{"topic", `"name"`, "the latest message of a ROS topic, as in topic(\"cmd_vel\").linear.x. A relative name is in the robot's namespace", onlyArguments, checkTopicName, asLookup},
		{"deg", "a", "converts degrees to radians", onlyArguments, numbersTo(1, Float), ofNumber(radians)},
		{"angle_diff", "a, b", "a - b in radians, wrapped to between -pi and pi", onlyArguments, numbersTo(2, Float), ofNumbers(angleDiff)},
		{"sqrt", "a", "the square root; NaN if a is negative", onlyArguments, numbersTo(1, Float), ofNumber(math.Sqrt)},
		{"exp", "a", "e to the power of a", onlyArguments, numbersTo(1, Float), ofNumber(math.Exp)},
		{"log", "a", "the natural logarithm; NaN if a is negative", onlyArguments, numbersTo(1, Float), ofNumber(math.Log)},
		{"hypot", "x, y", "the length of the vector (x, y)", onlyArguments, numbersTo(2, Float), ofNumbers(math.Hypot)},
		{"sin", "a", "the sine of an angle in radians", onlyArguments, numbersTo(1, Float), ofNumber(math.Sin)},
		{"cos", "a", "the cosine of an angle in radians", onlyArguments, numbersTo(1, Float), ofNumber(math.Cos)},
		{"atan2", "y, x", "the direction of the vector (x, y) in radians, from -pi to pi", onlyArguments, numbersTo(2, Float), ofNumbers(math.Atan2)},
	}
}

// functionIndex is all functions. It is immutable.
type functionIndex struct {
	list   []Function
	byName map[string]*Function
}

// indexed is set on first use, because the checks in the rows refer to it.
var indexed concurrent.Pointer[functionIndex]

func allFunctions() *functionIndex {
	if all := indexed.Load(); all != nil {
		return all
	}
	all := &functionIndex{byName: map[string]*Function{}}
	all.list = slices.Concat(robotFunctions(), listFunctions(), numberFunctions(), textFunctions(), valueFunctions(),
		temporalFunctions(), proximityFunctions(), fleetFunctions())
	for i := range all.list {
		all.byName[all.list[i].Name] = &all.list[i]
	}
	indexed.Store(all)
	return all
}

// functionTable returns all functions, in the order of the help text. Callers must not change them.
func functionTable() []Function { return allFunctions().list }

// findFunction finds a function by name.
func findFunction(name string) *Function { return allFunctions().byName[name] }

// Radians converts degrees to rad.
func radians(degrees float64) float64 { return degrees * (math.Pi / 180) }

// angleDiff is a − b, wrapped to (−π, π].
func angleDiff(a, b float64) float64 {
	d := math.Remainder(a-b, 2*math.Pi)
	if d <= -math.Pi {
		d += 2 * math.Pi
	}
	return d
}

// sectorOf is the nearest range of a laser or sonar between two bearings in
// degrees.
func sectorOf(v view.View, from, to float64) float64 {
	switch v := v.(type) {
	case *view.Laser:
		return v.Sector(from, to)
	case *view.Sonar:
		return v.Sector(from, to)
	}
	return math.NaN()
}

func runSector(m *machine, args []any) any {
	m.chargeScan(args[0])
	return sectorOf(args[0].(view.View), mustNumber(args[1]), mustNumber(args[2]))
}

func sectorNeeds(c *checker, args []node) ([]view.Need, bool) {
	scan := c.types[args[0]]
	return []view.Need{view.SectorNeed(scan.kind, c.constantOrNaN(args[1]), c.constantOrNaN(args[2]))}, scan.prev
}

func runDistance(m *machine, args []any) any {
	return m.env.Position.Distance(mustNumber(args[0]), mustNumber(args[1]))
}

func odometryNeeds(*checker, []node) ([]view.Need, bool) {
	return fieldNeeds(view.KindPosition, "x", "y"), false
}
