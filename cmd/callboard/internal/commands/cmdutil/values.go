package cmdutil

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"callboard/bridge/config"

	"github.com/urfave/cli/v2"
)

// FlagValue is a flag's value, read by a function of its own. Of what was not
// given v is the default.
type FlagValue[T any] struct {
	Value T
	Given bool
	Text  string // as it is shown
	Parse func(text string) (T, error)
}

// Set implements flag.Value.
func (f *FlagValue[T]) Set(text string) (err error) {
	v, err := f.Parse(text)
	if err == nil {
		f.Value, f.Given, f.Text = v, true, text
	}
	return err
}

// String implements flag.Value.
func (f *FlagValue[T]) String() string {
	if f == nil {
		return ""
	}
	return f.Text
}

// Seconds is a flag's time: seconds ("20", "0.5") or with a unit ("20s",
// "1m30s").
func Seconds() *FlagValue[time.Duration] {
	return &FlagValue[time.Duration]{Parse: parseSeconds}
}

// maxTime is the longest time that a flag takes.
const maxTime = 100 * 365 * 24 * time.Hour

var errTime = errors.New("expected seconds (20, 0.5) or a time with a unit (20s, 1m30s)")

func parseSeconds(text string) (time.Duration, error) {
	var d time.Duration
	if number, err := strconv.ParseFloat(text, 64); err == nil {
		if !(math.Abs(number) <= maxTime.Seconds()) {
			return 0, errTime
		}
		d = time.Duration(math.Round(number * float64(time.Second)))
	} else if d, err = time.ParseDuration(text); err != nil || d > maxTime {
		return 0, errTime
	}
	if d < 0 {
		return 0, fmt.Errorf("the time is negative; %w", errTime)
	}
	return d, nil
}

// Count is a flag's number of things, from 1.
func Count() *FlagValue[int] {
	return &FlagValue[int]{Parse: func(text string) (int, error) {
		n, err := strconv.Atoi(strings.ReplaceAll(text, "_", ""))
		if err != nil || n < 1 {
			return 0, errors.New("expected a positive integer")
		}
		return n, nil
	}}
}

// Speed is a flag's multiple of real time; 0, "max": as fast as possible.
func Speed() *FlagValue[float64] {
	return &FlagValue[float64]{Parse: func(text string) (float64, error) {
		f, err := strconv.ParseFloat(text, 64)
		if text != "max" && (err != nil || !(f > 0 && f <= 1e6)) {
			return 0, errors.New(`expected a multiple of real time above 0 (1, 0.5, 10), or "max"`)
		}
		return f, nil // 0 for max
	}}
}

// Or is the value, or else another.
func (f *FlagValue[T]) Or(other T) T {
	if f.Given {
		return f.Value
	}
	return other
}

// Index is a flag's device index, from 0; nil: not given.
func Index() *FlagValue[*int] {
	return &FlagValue[*int]{Parse: func(text string) (*int, error) {
		n, err := strconv.ParseUint(text, 10, 16)
		if err != nil {
			return nil, errors.New("expected a device index, 0 to 65535")
		}
		return new(int(n)), nil
	}}
}

// ByteCount is a flag's number of bytes: "100MB", "1GiB", "4096".
func ByteCount() *FlagValue[int64] { return &FlagValue[int64]{Parse: config.ParseSize} }

// Repeated makes a flag that may be repeated; TextsOf reads it. Its values stay as
// they were given: urfave/cli's own trims them and splits them at commas.
func Repeated(name, usage string) cli.Flag {
	all := &FlagValue[[]string]{}
	all.Parse = func(text string) ([]string, error) { return append(all.Value, text), nil }
	return &cli.GenericFlag{Name: name, Usage: usage, Value: all}
}

// TextsOf returns the values of a repeated flag in their order.
func TextsOf(c *cli.Context, name string) []string {
	if all, ok := c.Generic(name).(*FlagValue[[]string]); ok {
		return all.Value
	}
	return nil
}
