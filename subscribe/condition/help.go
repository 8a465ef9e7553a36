package condition

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// Example is a condition of the help text and what it means.
type Example struct{ Condition, Meaning string }

// Examples are the conditions of the help text.
func Examples() []Example {
	return []Example{
		{`laser.min < 1`, "an obstacle is closer than 1 m"},
		{`laser.front < 0.5 && position.vx > 0`, "the robot is driving towards a close obstacle"},
		{`corridor(laser, 0.6) < 0.5`, "an obstacle is in the path of a robot that is 0.6 m wide"},
		{`sector(laser, 150, -150) < 0.3`, "an obstacle is close behind the robot; the sector wraps around at 180 degrees"},
		{`any(laser.ranges, # < 0.4)`, "some range is below 0.4 m"},
		{`count(laser.ranges, # < 1) >= 10`, "ten ranges or more are below 1 m"},
		{`sort(laser.ranges)[5] < 0.8`, "an obstacle is close, ignoring five stray beams"},
		{`any(1..laser.count-1, abs(laser.ranges[#] - laser.ranges[#-1]) > 1.5)`, "two neighbouring ranges differ, as at a doorway"},
		{`sonar.nearest in [0, 1, 7] and sonar.min < 0.5`, "one of three sonars detects a close obstacle"},
		{`position.stall`, "the motors are stalled"},
		{`nearest.distance < 0.5`, "another robot is closer than 0.5 m"},
		{`neighbours(2) >= 3 && position.speed > 0.5`, "the robot is driving fast among three or more others"},
		{`distance(2, 3) < 1`, "the robot is within 1 m of a point"},
		{`abs(angle_diff(position.yaw, deg(90))) < deg(5)`, "the robot faces along the y axis, within 5 degrees"},
		{`position.x - prev.position.x > 0.1`, "the robot moved more than 0.1 m along x since the previous reading"},
		{`bumper.any`, "a bumper is pressed"},
		{`fiducial.range < 2 && abs(fiducial.bearing) < deg(10)`, "a marker is close and straight ahead"},
		{`5 in fiducial.ids`, "marker 5 is visible"},
		{`power.percent < 20 && power.charging != 1`, "the battery is low and is not charging"},
		{`!gps.fix && prev.gps.fix`, "the GPS has just lost its fix"},
		{`imu.tilt > deg(30)`, "the robot is tilted by more than 30 degrees"},
		{`blobfinder.area > 500 && blobfinder.color == 0xff0000`, "the largest blob is red and covers more than 500 pixels"},
		{`gripper.closed && gripper.broken > 0`, "the gripper holds something"},
		{`localize.spread > 1 || localize.count > 1`, "localization is uncertain"},
		{`any(ir.ranges, # < 0.1)`, "an infrared sensor detects a close obstacle"},
		{`planner.done && !prev.planner.done`, "the robot has just reached its goal"},
		{`"e0040100" in rfid.tags`, "this RFID tag is in range"},
		{`speech_recognition.text contains "stop"`, "the recognized speech contains \"stop\""},
		{`robot startsWith "r" && interface == "laser" && index == 0`, "readings of laser:0 on robots whose names start with r"},
		{`0.5 < laser.min < 1`, "comparisons can be chained"},
		{`let ahead = sector(laser, -10, 10); ahead < 2 && ahead > 1`, "let names a value"},
	}
}

// Help is the description of the condition language for people, generated
// from the schema.
func Help() string {
	var b strings.Builder
	b.WriteString(helpHead)
	for _, p := range helpParts() {
		b.WriteString("\n" + p.text)
	}
	fmt.Fprintf(&b, helpLimits, DefaultLength, MaxDepth, MaxNodes, MaxCost, baseSteps, stepsPerInput, maxSteps/1_000_000)
	return b.String()
}

// HelpParts lists the names that HelpOn knows.
func HelpParts() []string {
	var names []string
	for _, p := range helpParts() {
		names = append(names, p.name)
	}
	return names
}

// HelpOn returns the part of Help of that name, and "" if there is none: of an
// interface, or one of reading, functions, operators, differences and examples.
func HelpOn(name string) string {
	for _, p := range helpParts() {
		if p.name == name {
			return p.text
		}
	}
	return ""
}

// helpPart is a part of the help that can be asked for.
type helpPart struct{ name, text string }

func helpParts() []helpPart {
	var parts []helpPart
	var b strings.Builder
	end := func(name string) {
		parts = append(parts, helpPart{name, b.String()})
		b.Reset()
	}
	b.WriteString("Variables of the current reading:\n\n")
	var rows []row
	for _, v := range variables {
		rows = append(rows, row{v.Name, v.Type, v.Unit, v.Doc})
	}
	writeRows(&b, rows)
	end("reading")
	for i := range interfaces {
		in := &interfaces[i]
		fmt.Fprintf(&b, "%s: %s\n\n", in.Name(), in.Kind.Doc())
		rows = rows[:0]
		for _, a := range in.Attributes {
			rows = append(rows, row{in.Name() + "." + a.Name, a.Type, a.Unit, a.Doc})
		}
		writeRows(&b, rows)
		end(in.Name())
	}
	b.WriteString("Functions:\n\n")
	for _, f := range functionTable() {
		fmt.Fprintf(&b, "  %-28s %s\n", f.Name+"("+f.Args+")", f.Doc)
	}
	b.WriteString("\nConstants:\n\n")
	for _, k := range constants {
		fmt.Fprintf(&b, "  %-28s %s\n", k.name, k.doc)
	}
	end("functions")
	b.WriteString(helpOperators)
	end("operators")
	writeDifferences(&b)
	end("differences")
	b.WriteString("Examples:\n\n")
	for _, e := range append(Examples(), temporalExamples...) {
		fmt.Fprintf(&b, "  %s\n      %s\n", e.Condition, e.Meaning)
	}
	end("examples")
	return parts
}

// row describes a name.
type row struct {
	name string
	typ  Type
	unit string
	doc  string
}

func (r *row) what() string {
	if r.unit == "" {
		return r.typ.Name()
	}
	return r.typ.Name() + ", " + r.unit
}

// writeRows writes names in columns.
func writeRows(b *strings.Builder, rows []row) {
	name, what := 20, 14
	for i := range rows {
		name, what = max(name, len(rows[i].name)), max(what, utf8.RuneCountInString(rows[i].what()))
	}
	for _, r := range rows {
		fmt.Fprintf(b, "  %-*s %-*s %s\n", name, r.name, what, r.what(), r.doc)
	}
}

const helpHead = `A condition is an expression that is true or false. It is tested on each reading
of an interface that it names, or on every reading if it names none. Each device
is tested separately. Any other interface in the condition refers to the latest
reading of the robot's device with the same index, or else the lowest index.
The readings of one simulation step are tested together.
A term is unknown until its interfaces have readings. true || unknown is true, false && unknown is
false, and the rest is unknown. Only true notifies.
prev holds the previous readings, as in prev.position.x. For triggers, a robot's
state is true while the latest result of any of its devices is true.

position and distance are in the odometry frame; pose and inside are in the world
frame. A condition that uses pose, inside or distance sees one position device,
the base: the one with the lowest index, unless configured or selected.

Functions over time, such as avg_over and once, take one sample whenever their
argument would be tested as a condition. Their bounds are constants, in seconds
of reading time. History is kept for each robot and device from the start of the
subscription. A window is unknown until it has filled or a sample decides it.
It fills again after a reconnect or a clock reset.

Numbers take no unit. Lengths are in metres, angles in radians and times in
seconds, unless stated otherwise. Write deg(30) for 30 degrees, except in sector,
which takes degrees. Every comparison with NaN is false, except !=.
To see a condition's errors and warnings, run callboard check --condition.
`

const helpOperators = `Operators: + - * / % **   < <= > >= == !=   && || ! (and or not)   in   ? :
           contains startsWith endsWith matches (strings)   let name = value; …
           list[0] list[-1] list[2:5]   1..5 (whole numbers)   list | sum()
           a ?? default   a?.field   if a { … } else { … }
Literals:  [1, 2]   {name: 1}   nil
`

const helpLimits = `
Limits: %d characters (configurable), %d levels of brackets, and %d names,
constants, operators and calls, of which %d may be inside loops over lists. A loop
over a laser's list cannot contain another.
One evaluation may take %d steps, and %d more for each element of the lists and
each byte of the ROS messages that it reads, up to %d million. A step is about one
operator, or one word that is read; it takes up to about 100 ns and 100 bytes.
A condition that needs more steps fails, as does one with an index out of range.
It is then false and blind, and the error names the cause.
`
