// Package fault injects sensor faults into the readings of a device. It is pure: the caller
// passes in the time.
package fault

import (
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"callboard/player"
	"callboard/subscribe"
)

// Kind is the effect of a fault.
type Kind string

// Kinds of faults.
const (
	Drop    Kind = "drop"    // the device sends nothing
	Freeze  Kind = "freeze"  // it repeats its last reading, with the same stamp
	Lag     Kind = "lag"     // it delivers at half its rate, and its whole backlog at the end
	Invalid Kind = "invalid" // it sends NaN in its ranges or coordinates
)

// Fault is a fault of some devices for a time.
type Fault struct {
	Kind   Kind
	Robot  string  // a pattern; "" matches all
	Device string  // a pattern, such as laser or ranger:0
	From   float64 // s
	To     float64 // s, exclusive; may be infinite
}

// Parse reads KIND:[ROBOT/]DEVICE@FROM[-TO].
func Parse(text string) (Fault, error) {
	kind, rest, _ := strings.Cut(text, ":")
	target, times, hasTimes := cutLast(rest, "@")
	if !hasTimes {
		return Fault{}, errors.New("expected KIND:DEVICE@FROM[-TO], such as freeze:laser@5-8")
	}
	f := Fault{Kind: Kind(kind)}
	if !slices.Contains([]Kind{Drop, Freeze, Lag, Invalid}, f.Kind) {
		return Fault{}, fmt.Errorf("unknown kind %q; expected drop, freeze, lag or invalid", kind)
	}
	robot, device, hasRobot := cutLast(target, "/")
	if !validPattern(device) || hasRobot && !validPattern(robot) {
		return Fault{}, fmt.Errorf("%q is not a device pattern; expected one such as laser, ranger:0 or r1/laser:0", target)
	}
	f.Robot = robot
	f.Device = device
	err := f.parseTimes(times)
	return f, err
}

func (f *Fault) parseTimes(times string) (err error) {
	from, to, ends := strings.Cut(times, "-")
	f.To = math.Inf(1)
	f.From, err = parseSeconds(from)
	if ends && err == nil {
		f.To, err = parseSeconds(to)
	}
	if err != nil {
		return fmt.Errorf("%q is not a time span; expected simulated seconds, such as 5 or 5-8.5", times)
	}
	if f.To <= f.From {
		return fmt.Errorf("it ends at %s s; expected an end after its start at %s s", to, from)
	}
	return nil
}

func parseSeconds(text string) (float64, error) {
	seconds, err := strconv.ParseFloat(text, 64)
	if math.IsNaN(seconds) || math.IsInf(seconds, 0) {
		return 0, strconv.ErrRange
	}
	return seconds, err
}

// cutLast cuts at the last separator. Without one, the whole text is in after.
func cutLast(text, separator string) (before, after string, found bool) {
	i := strings.LastIndex(text, separator)
	if i < 0 {
		return "", text, false
	}
	return text[:i], text[i+len(separator):], true
}

func validPattern(pattern string) bool {
	_, err := path.Match(pattern, "")
	return pattern != "" && err == nil
}

// String returns the fault as Parse reads it.
func (f Fault) String() string {
	target := f.Device
	if f.Robot != "" {
		target = f.Robot + "/" + target
	}
	times := strconv.FormatFloat(f.From, 'f', -1, 64)
	if !math.IsInf(f.To, 1) {
		times += "-" + strconv.FormatFloat(f.To, 'f', -1, 64)
	}
	return fmt.Sprintf("%s:%s@%s", f.Kind, target, times)
}

// MatchesRobot reports whether the fault's robot pattern matches a name.
func (f Fault) MatchesRobot(name string) bool {
	return f.Robot == "" || subscribe.MatchesAny([]string{f.Robot}, name)
}

// MatchesDevice reports whether the fault's device pattern matches an address.
func (f Fault) MatchesDevice(a player.Addr) bool {
	return subscribe.WantsDevice([]string{f.Device}, a.Interf.String(), a.String())
}

// ActiveAt reports whether the fault applies at a time in s.
func (f Fault) ActiveAt(now float64) bool { return f.From <= now && now < f.To }
