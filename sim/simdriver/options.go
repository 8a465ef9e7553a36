package simdriver

import (
	"math"

	"callboard/internal/lexer"
	"callboard/internal/problem"
	"callboard/player/playercfg"
)

// maxOption bounds every option, so that no sum of them overflows.
const maxOption = 1e9

// options reads the options of a driver, and remembers which ones had an effect.
type options struct {
	*playercfg.Driver
	problems     *problem.List
	metre, angle float64 // the file's units, in m and rad
	used         map[string]bool
	invalid      bool
}

func newOptions(f *playercfg.File, d *playercfg.Driver, problems *problem.List) *options {
	o := &options{Driver: d, problems: problems, metre: 1, angle: degree,
		used: map[string]bool{"name": true, "plugin": true, "provides": true, "requires": true, "alwayson": true}}
	switch f.Global.Text("unit_length", 0, "") {
	case "cm":
		o.metre = 0.01
	case "mm":
		o.metre = 0.001
	}
	if f.Global.Text("unit_angle", 0, "") == "radians" {
		o.angle = 1
	}
	return o
}

const degree = math.Pi / 180

// number returns value i of an option times its unit, which must be at least low.
func (o *options) number(name string, i int, unit, low, otherwise float64) float64 {
	if o.used[name] = true; i >= o.Len(name) {
		return otherwise
	}
	given := o.Field(name).Values[i]
	v, whole := lexer.Float(given.Text)
	if v *= unit; !whole || !(v >= low && v <= maxOption) {
		o.problems.Warnf(given.Pos, "%s is %q; expected a number from %.3g to %.3g", name, problem.Short(given.Text), low/unit, maxOption/unit)
		o.invalid = true
		return otherwise
	}
	return v
}

// positive is the least value of an option that must not be 0.
const positive = 1e-4

func (o *options) length(name string, i int, low, otherwise float64) float64 {
	return o.number(name, i, o.metre, low, otherwise)
}

func (o *options) turn(name string, i int, low, otherwise float64) float64 {
	return o.number(name, i, o.angle, low, otherwise)
}

// warnUnused reports each option that was not read.
func (o *options) warnUnused() {
	for _, f := range o.Fields {
		if !o.used[f.Name] {
			o.problems.Warnf(f.Pos, "the simulator's %s ignores %s", o.Name, problem.Short(f.Name))
		}
	}
}
