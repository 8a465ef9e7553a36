// Package timepoint reads the values of --from, --to and --at. A value is a timestamp, as results
// print it, or an offset from the start. The recording decides which of them a bare number is.
package timepoint

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/recording"
	"callboard/bridge/recording/replay"
	"callboard/cmd/callboard/internal/commands/cmdutil"
)

// Usage describes the values in a flag's help.
const Usage = "a timestamp as query prints it (21 or @21), or an offset from the start (+21 or 21s)"

// Value is a flag's time.
type Value struct {
	replay.Point      // an offset, if it is bare
	IsBare       bool // it is a number without @, + or a unit
}

// Flag returns the value of a flag that takes a time.
func Flag() *cmdutil.FlagValue[Value] { return &cmdutil.FlagValue[Value]{Parse: parse} }

func parse(text string) (Value, error) {
	if stamp, isStamp := strings.CutPrefix(text, "@"); isStamp {
		seconds, isNumber := parseNumber(stamp)
		if !isNumber {
			return Value{}, errors.New("expected a timestamp in seconds after @ (@1795985319.161)")
		}
		return Value{Point: replay.Point{Set: true, Absolute: true, Seconds: seconds}}, nil
	}
	if seconds, isNumber := parseNumber(text); isNumber && seconds >= 0 && !strings.HasPrefix(text, "+") {
		return Value{Point: replay.Point{Set: true, Seconds: seconds}, IsBare: true}, nil
	}
	offset, err := cmdutil.Seconds().Parse(text)
	if err != nil {
		return Value{}, fmt.Errorf("%w, or a timestamp (@1795985319.161)", err)
	}
	return Value{Point: replay.Point{Set: true, Seconds: offset.Seconds()}}, nil
}

func parseNumber(text string) (float64, bool) {
	number, err := strconv.ParseFloat(text, 64)
	return number, err == nil && !math.IsNaN(number) && !math.IsInf(number, 0)
}

// Span is the timestamps of one world of a recording.
type Span recording.Span

// Rounding is the rounding error of a printed time, in s.
const Rounding = 0.0005

// Contains reports whether a printed time is within the span.
func (s Span) Contains(time float64) bool {
	return time >= s.First-Rounding && time <= s.Last+Rounding
}

// startsAtZero reports whether a number means nearly the same as a timestamp and as an offset.
func (s Span) startsAtZero() bool { return math.Abs(s.First) <= s.Step+Rounding }

// Bound is a flag and its value.
type Bound struct {
	Flag string
	Value
}

// Resolve decides what the bare numbers among some bounds are: one moment, or the two ends of a range.
// The note says which meaning was taken. It is "" unless both are possible.
func Resolve(worlds []Span, bounds ...Bound) (points []replay.Point, note string, err error) {
	bare := slices.DeleteFunc(slices.Clone(bounds), func(b Bound) bool { return !b.IsBare })
	areTimestamps := false
	if len(bare) > 0 {
		areTimestamps, note, err = interpret(worlds, bare)
	}
	for _, b := range bounds {
		b.Absolute = b.Absolute || b.IsBare && areTimestamps
		points = append(points, b.Point)
	}
	return points, note, err
}

func interpret(worlds []Span, bare []Bound) (areTimestamps bool, note string, err error) {
	low := min(bare[0].Seconds, bare[len(bare)-1].Seconds)
	high := max(bare[0].Seconds, bare[len(bare)-1].Seconds)
	overlapped := slices.IndexFunc(worlds, func(s Span) bool { return s.Contains(max(low, min(high, s.First))) })
	if overlapped < 0 {
		return false, "", nil
	}
	if !slices.ContainsFunc(worlds, func(s Span) bool { return !s.startsAtZero() }) {
		return true, "", nil
	}
	isRecorded := func(time float64) bool {
		return slices.ContainsFunc(worlds, func(s Span) bool { return s.Contains(time) })
	}
	if !isRecorded(low) || !isRecorded(high) {
		s := worlds[overlapped]
		return false, "", cmdutil.Usagef("%s lies only partly within the timestamps, %.3f to %.3f; give timestamps as %s, or offsets from the start as %s",
			written(bare, ""), s.First, s.Last, written(bare, "@"), written(bare, "+"))
	}
	if slices.ContainsFunc(worlds, func(s Span) bool { return s.Contains(s.First + low) }) {
		note = fmt.Sprintf("took %s as %s, by the timestamps; to count from the start instead, use %s", written(bare, ""), written(bare, "@"), written(bare, "+"))
	}
	return true, note, nil
}

// written returns flags whose numbers have a prefix.
func written(bounds []Bound, prefix string) string {
	var flags []string
	for _, b := range bounds {
		flags = append(flags, "--"+b.Flag+" "+prefix+strconv.FormatFloat(b.Seconds, 'f', -1, 64))
	}
	return strings.Join(flags, " ")
}
