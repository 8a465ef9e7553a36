package clip

import (
	"fmt"
	"math"
	"slices"

	"callboard/bridge/recording"
)

// maxEvents bounds the events of one clip, since a stalled clock would never end it.
const maxEvents = 10_000

// firstDate is the earliest arrival time, in µs, that is a date and not a simulated time.
const firstDate = 1e14

// event extends the rule's newest clip, or else opens one.
func (c *Cutter) event(rule *Rule, at moment, buffered bool) {
	for _, open := range slices.Backward(c.open) {
		if open.rule != rule {
			continue
		}
		to := max(open.to, at.time+rule.After)
		if buffered && at.time <= open.to+rounding && to-open.from <= rule.Longest+rounding && len(open.Events) < maxEvents {
			open.to, open.Events = to, append(open.Events, at.stamp)
			return
		}
		break
	}
	clip := &Clip{
		Clip: recording.Clip{Rule: rule.Name, When: rule.When, Robot: c.config.Robot, Events: []float64{at.stamp}},
		rule: rule, from: at.time - rule.Before, first: at.time, to: at.time + rule.After,
	}
	if at.logged >= firstDate {
		clip.Happened = unix(at.logged)
	}
	if !buffered {
		clip.Notes = []string{"lacks the readings of its event, which came before a clock reset or a reconnect"}
	}
	c.open = append(c.open, clip)
	if c.config.Opened != nil {
		c.config.Opened(clip)
	}
}

// Open reports whether a clip is waiting for readings.
func (c *Cutter) Open() bool { return len(c.open) > 0 }

// End cuts the open clips, although they may be incomplete.
func (c *Cutter) End(why Cause) {
	if c.away {
		why = Away
	}
	c.cut(why, func(*Clip) bool { return true })
}

// review cuts the clips that are complete.
func (c *Cutter) review() {
	if len(c.open) > 0 {
		c.cut("", c.complete)
	}
}

// complete reports whether no reading or event can fall into a clip any more.
func (c *Cutter) complete(clip *Clip) bool {
	end := clip.to + rounding
	if clip.rule.Compares && !(c.ticked > end) && !(c.now > end+maxTickLag) {
		return false
	}
	return c.now > end+maxSkew || c.now > end && !slices.ContainsFunc(c.devices, func(d *device) bool { return d.sending() && d.latest[0].time <= end })
}

// cut passes on the open clips that are due.
func (c *Cutter) cut(why Cause, due func(*Clip) bool) {
	c.open = slices.DeleteFunc(c.open, func(clip *Clip) bool {
		if !due(clip) {
			return false
		}
		if c.since > clip.from+rounding {
			clip.Notes = append(clip.Notes, fmt.Sprintf("has %.3f of %g s before the event: %s", max(0, clip.first-c.since), clip.rule.Before, c.sinceBecause))
		}
		if c.now < clip.to-rounding {
			clip.Notes = append(clip.Notes, fmt.Sprintf("has %.3f of %g s after the event: %s", max(0, c.now-clip.to+clip.rule.After), clip.rule.After, why))
		}
		if clip.tape, clip.Bytes = c.tape.clone(), c.charged; clip.rule.Compares {
			clip.ticks = slices.Clone(c.ticks)
		}
		c.config.Cut(clip)
		return true
	})
}

// trim drops what neither an open clip nor a later event needs.
func (c *Cutter) trim() {
	needed := c.now
	if c.compares {
		if needed -= maxTickLag; c.ticked > needed {
			needed = min(c.ticked, c.now)
		}
	}
	needed -= c.before + maxSkew
	for _, clip := range c.open {
		needed = min(needed, clip.from)
	}
	for c.tape.some && c.tape.next.time < needed-rounding {
		c.drop(dropped)
	}
}

// drop removes the oldest entry, and the ticks before it.
func (c *Cutter) drop(why Cause) {
	e := c.tape.pop()
	if e.kind == reading && e.time >= c.since {
		c.since, c.sinceBecause = e.time+2*rounding, why
	}
	for len(c.ticks) > 0 && (c.ticks[0].time < e.time-rounding || !c.tape.some) {
		c.tickBytes, c.ticks[0] = c.tickBytes-c.ticks[0].size, tick{}
		c.ticks = c.ticks[1:]
	}
}

// fit keeps the buffer within the robot's part of the pool. An open clip loses its beginning
// until its first event is in the middle, and then ends.
func (c *Cutter) fit() {
	part := c.config.Pool.Bytes / c.config.Pool.cutters.Load()
	for c.tape.some && int64(c.tape.size()+c.tickBytes) > part {
		if oldest := c.tape.next.time; len(c.open) > 0 && !math.IsInf(oldest, -1) {
			c.cut(full, func(clip *Clip) bool { return oldest >= clip.from-rounding && clip.first-oldest <= c.now-clip.first })
		}
		c.drop(full)
	}
	c.charge()
}

func (c *Cutter) charge() {
	if size := c.tape.size() + c.tickBytes; size != c.charged {
		c.config.Pool.used.Add(int64(size - c.charged))
		c.charged = size
	}
}
