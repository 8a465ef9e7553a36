package protocol

import (
	"math"
	"reflect"
	"slices"
	"time"
)

// Default ttls of commands.
const (
	commandTTL = 2 * time.Second
	keyedTTL   = 10 * time.Second
)

// Lifetime returns how long after it was issued the command may still start: its
// ttl, or the duration of a timed velocity if that is shorter. A stop or hold without a ttl
// is not limited, because the motion that it ends may have waited for any time.
func (c Command) Lifetime() (lifetime time.Duration, limited bool) {
	if (c.Name == "stop" || c.Name == CommandHold) && c.TTL == 0 {
		return 0, false
	}
	if d := c.duration(); d > 0 {
		return min(c.ttl(), secondsToDuration(d)), true
	}
	return c.ttl(), true
}

// After returns the command with a wait deducted from its ttl and from the duration
// of a timed velocity. An expired command keeps a ttl of 1 µs, as 0 is the default.
func (c Command) After(wait time.Duration) Command {
	lifetime, limited := c.Lifetime()
	if !limited || wait <= 0 || c.TTL < 0 {
		return c
	}
	c.TTL = (c.ttl() - wait).Seconds()
	if wait >= lifetime {
		c.TTL = time.Microsecond.Seconds()
	}
	if d := c.duration(); d > 0 {
		c.Args = slices.Clone(c.Args)
		c.Args[len(c.Args)-1] = max(d-wait.Seconds(), time.Microsecond.Seconds())
	}
	return c
}

func (c Command) ttl() time.Duration {
	switch {
	case c.TTL > 0:
		return secondsToDuration(c.TTL)
	case c.Name == CommandReset:
		return resetTTL
	case c.Key != "":
		return keyedTTL
	}
	return commandTTL
}

// duration returns the duration of a timed velocity or an extension in seconds, and otherwise 0.
func (c Command) duration() float64 {
	if (c.Name != "velocity" || len(c.Args) != 4) && (c.Name != "extend" || len(c.Args) != 1) {
		return 0
	}
	switch v := reflect.ValueOf(c.Args[len(c.Args)-1]); {
	case v.CanFloat():
		return v.Float()
	case v.CanInt():
		return float64(v.Int())
	case v.CanUint():
		return float64(v.Uint())
	}
	return 0
}

func secondsToDuration(s float64) time.Duration {
	return time.Duration(min(s, math.MaxInt32) * float64(time.Second))
}
