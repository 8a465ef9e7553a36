package carmen

import (
	"fmt"
	"math"
	"strconv"
)

// clock summarizes one of the two timestamps of a laser's first scans. It
// ignores wrapped times.
type clock struct {
	first, last    float64 // s
	scans, changes int
	precise        bool // some time is not coarse
}

func (c *clock) add(t float64) {
	if wrapped(t) {
		return
	}
	if c.scans == 0 {
		c.first = t
	} else if t != c.last {
		c.changes++
	}
	c.last, c.scans, c.precise = t, c.scans+1, c.precise || !coarse(t)
}

// rounded reports whether scans share times because digits are missing.
func (c *clock) rounded() bool { return !c.precise && c.changes < c.scans-1 }

// runs reports whether the clock can time the scans.
func (c *clock) runs() bool { return c.changes > 0 && !c.rounded() }

// fault says why a clock does not run.
func (c *clock) fault() string {
	switch {
	case c.rounded() && c.changes > 0:
		return fmt.Sprintf("the first %d scans share %d timestamps, which are rounded to 6 digits", c.scans, c.changes+1)
	case c.rounded():
		return fmt.Sprintf("the first %d scans share one timestamp, which is rounded to 6 digits", c.scans)
	}
	return "the timestamps of the first scans do not advance"
}

// coarse reports whether a time has at most the 6 digits that C++ streams print
// by default, and is so large that they leave steps of 10 s or more.
func coarse(t float64) bool {
	short, _ := parseFloat(strconv.AppendFloat(nil, t, 'g', 6, 64))
	return t >= 1e6 && short == t
}

// wrapped reports whether a time is a small negative one that was stored as an
// unsigned 32-bit integer, and perhaps rounded to 6 digits.
func wrapped(t float64) bool { return math.Abs(t-(1<<32)) < 1e4 }
