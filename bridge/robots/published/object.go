package published

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"callboard/internal/problem"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// object is the JSON object of a reading. It keeps the first error.
type object struct {
	names  []string // in order
	values map[string]json.RawMessage
	err    error
}

func readObject(text []byte) *object {
	o := &object{values: map[string]json.RawMessage{}}
	d := json.NewDecoder(bytes.NewReader(text))
	if first, _ := d.Token(); first != json.Delim('{') || !protocol.Valid(text) {
		o.fail("", "expected a JSON object")
	}
	for o.err == nil && d.More() {
		key, err := d.Token()
		name, _ := key.(string)
		var value json.RawMessage
		switch {
		case err != nil || d.Decode(&value) != nil:
			o.fail(name, "not JSON")
		case o.values[name] != nil:
			o.fail(name, "appears twice")
		case len(o.names) == iface.MaxCustomFields+2: // with time and index
			o.tooMany()
		default:
			o.names, o.values[name] = append(o.names, name), value
		}
	}
	return o
}

func (o *object) tooMany() { o.fail("", "too many fields; the limit is %d", iface.MaxCustomFields) }

func (o *object) fail(name, format string, args ...any) {
	if o.err == nil {
		field := strings.TrimSuffix("reading."+strings.Trim(fmt.Sprintf("%.70q", name), `"`), ".")
		o.err = &protocol.Invalid{Code: protocol.BadMessage, Field: field, Message: fmt.Sprintf(format, args...)}
	}
}

// allow refuses fields that are neither in a kind's notifications nor listed.
func (o *object) allow(k view.Kind, known ...string) {
	for _, f := range k.Fields() {
		known = append(known, f.Name)
	}
	for _, name := range o.names {
		if slices.Contains(known, name) {
			continue
		}
		if best := problem.Nearest(problem.Short(name), known); best != "" {
			o.fail(name, "unknown field: did you mean `%s`?", best)
		}
		o.fail(name, "unknown field; expected one of %s", strings.Join(known, ", "))
		return
	}
}

// has reports whether a field is present and not null.
func (o *object) has(name string) bool { return o.values[name] != nil && o.values[name][0] != 'n' }

// parseNumber reads null as NaN, and a number beyond the range of a float64 as infinity.
func parseNumber(value []byte) (float64, bool) {
	if string(value) == "null" {
		return math.NaN(), true
	}
	v, err := strconv.ParseFloat(string(value), 64)
	return v, err == nil || errors.Is(err, strconv.ErrRange)
}

func (o *object) number(name string, absent float64) float64 {
	if !o.has(name) {
		return absent
	}
	v, ok := parseNumber(o.values[name])
	if !ok {
		o.fail(name, "expected a number")
	}
	return v
}

func (o *object) finite(name string, absent float64) float64 {
	v := o.number(name, absent)
	o.requireFinite(name, v)
	return v
}

func (o *object) requireFinite(name string, v float64) {
	if !(math.Abs(v) <= math.MaxFloat32) {
		o.fail(name, "%g is out of range; expected a finite 32-bit number", v)
	}
}

func (o *object) boolean(name string) (v bool) {
	if o.has(name) && json.Unmarshal(o.values[name], &v) != nil {
		o.fail(name, "expected true or false")
	}
	return v
}

func (o *object) text(name string, limit int) (v string) {
	if json.Unmarshal(o.values[name], &v) != nil || len(v) > limit {
		o.fail(name, "expected a string of at most %d bytes", limit)
	}
	return v
}

func (o *object) numbers(name string, limit int) (all []float64) {
	if !o.has(name) {
		return nil
	}
	list := o.values[name]
	if list[0] != '[' {
		o.fail(name, "expected a list of numbers")
		return nil
	}
	// An element with a comma inside starts with a quote or a bracket, so it is refused.
	for element := range bytes.FieldsFuncSeq(bytes.TrimSpace(list[1:len(list)-1]), func(c rune) bool { return c == ',' }) {
		v, ok := parseNumber(bytes.TrimSpace(element))
		switch {
		case !ok:
			o.fail(fmt.Sprintf("%s[%d]", name, len(all)), "expected a number")
			return nil
		case len(all) == limit:
			o.fail(name, "too many numbers; the limit is %d", limit)
			return nil
		}
		all = append(all, v)
	}
	return all
}

// perRange reads an optional list with a finite number for each range.
func (o *object) perRange(name string, ranges int) []float64 {
	all := o.numbers(name, maxLaser)
	if len(all) != 0 && len(all) != ranges {
		o.fail(name, "its length is %d; expected that of ranges, %d", len(all), ranges)
	}
	for _, v := range all {
		o.requireFinite(name, v)
	}
	return all
}
