package condition

import (
	"math"
	"slices"

	"callboard/subscribe/view"
)

// Function is a function of the schema.
type Function struct {
	Name string
	Args string // as the help text shows them
	Doc  string

	// check checks a call's arguments and returns the type of its value.
	check func(*checker, call) (Type, *Error)
}

// functions in the order of the help text: first our own, then those of the
// language that conditions have.
func functionTable() []Function {
	return append([]Function{
		{"sector", "laser, from, to", "the nearest range between two bearings in degrees, counter-clockwise; max_range if there is none. Takes laser, sonar, prev.laser or prev.sonar", checkSector},
		{"corridor", "laser, w", "the distance along the robot's heading from its origin to the nearest return ahead, within a strip w metres wide, with the mount applied; max_range if there is none. Takes laser or prev.laser", checkCorridor},
		{"distance", "x, y", "the distance from the robot's base to a point in its odometry frame, in m", checkDistance},
		{"inside", `"zone"`, "true if the robot's pose is in a zone defined in the broker's configuration", checkInside},
		{"topic", `"name"`, "the latest message of a ROS topic, as in topic(\"cmd_vel\").linear.x. A relative name is in the robot's namespace", checkTopicName},
		{"deg", "a", "converts degrees to radians", numbersTo(1, Float)},
		{"angle_diff", "a, b", "a - b in radians, wrapped to between -pi and pi", numbersTo(2, Float)},
		{"sqrt", "a", "the square root; NaN if a is negative", numbersTo(1, Float)},
		{"hypot", "x, y", "the length of the vector (x, y)", numbersTo(2, Float)},
		{"sin", "a", "the sine of an angle in radians", numbersTo(1, Float)},
		{"cos", "a", "the cosine of an angle in radians", numbersTo(1, Float)},
		{"atan2", "y, x", "the direction of the vector (x, y) in radians, from -pi to pi", numbersTo(2, Float)},

		{"any", "list, predicate", "true if the predicate holds for at least one element `#`", predicateTo(Bool)},
		{"all", "list, predicate", "true if the predicate holds for every element", predicateTo(Bool)},
		{"none", "list, predicate", "true if the predicate holds for no element", predicateTo(Bool)},
		{"one", "list, predicate", "true if the predicate holds for exactly one element", predicateTo(Bool)},
		{"count", "list, predicate", "the number of elements that match the predicate", predicateTo(Int)},
		{"filter", "list, predicate", "the elements that match the predicate", checkFilter},
		{"map", "list, expression", "the expression's value for each element", checkMap},
		{"sum", "list", "the sum of the elements, or of an optional second argument evaluated for each", checkSum},
		{"mean", "list", "the mean", listTo(Float)},
		{"median", "list", "the median", listTo(Float)},
		{"min", "list or numbers", "the smallest value", checkExtreme},
		{"max", "list or numbers", "the largest value", checkExtreme},
		{"len", "list or string", "the number of elements or characters", checkLen},
		{"abs", "a", "the absolute value", checkAbs},
		{"floor", "a", "rounds down", numbersTo(1, Float)},
		{"ceil", "a", "rounds up", numbersTo(1, Float)},
		{"round", "a", "rounds to the nearest integer", numbersTo(1, Float)},
		{"int", "a", "truncates toward zero, or parses a string", checkConvert(Int)},
		{"float", "a", "converts to a floating-point number", checkConvert(Float)},
		{"lower", "text", "converts to lower case", textsTo(1, String)},
		{"upper", "text", "converts to upper case", textsTo(1, String)},
		{"trim", "text", "removes leading and trailing white space", textsTo(1, String)},
		{"hasPrefix", "text, prefix", "true if the string starts with the prefix", textsTo(2, Bool)},
		{"hasSuffix", "text, suffix", "true if the string ends with the suffix", textsTo(2, Bool)},
	}, slices.Concat(temporalFunctions(), proximityFunctions(), fleetFunctions())...)
}

// findFunction finds a function by name.
func findFunction(name string) *Function {
	table := functionTable()
	for k := range table {
		if table[k].Name == name {
			return &table[k]
		}
	}
	return nil
}

// ours are the functions that are not the language's own.
func ours(name string) bool {
	switch name {
	case "sector", "corridor", "distance", "inside":
		return true
	}
	return isMath(name)
}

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
