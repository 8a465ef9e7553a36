package lockstep

import (
	"fmt"
	"time"
)

// Pacer decides when a world that does not wait for its controller takes its next step.
type Pacer interface {
	// Due returns a channel that is ready when that step is due.
	Due() <-chan time.Time
}

// Pace schedules the steps of a run by the wall clock, from its first step on.
type Pace struct {
	interval  time.Duration
	due       time.Time // of the next step
	simulated time.Duration
	lost      time.Duration // by which late steps have moved the schedule
}

// NewPace returns the schedule of a world whose steps last interval.
func NewPace(interval time.Duration) *Pace { return &Pace{interval: interval} }

// SetInterval changes the length of the steps that Stepped schedules from now on.
func (p *Pace) SetInterval(interval time.Duration) { p.interval = interval }

// Stepped schedules the next step. A late world does not catch up in a burst, which would
// leave a controller no time to react.
func (p *Pace) Stepped(now time.Time) {
	if p.due.IsZero() {
		p.due = now
	}
	p.simulated += p.interval
	p.due = p.due.Add(p.interval)
	if earliest := now.Add(p.interval / 4); p.due.Before(earliest) {
		p.lost += earliest.Sub(p.due)
		p.due = earliest
	}
}

// Due implements Pacer.
func (p *Pace) Due() <-chan time.Time { return time.After(time.Until(p.due)) }

// Warning describes a world that fell well behind the clock, or is empty.
func (p *Pace) Warning() string {
	if p.lost <= max(time.Second, p.simulated/10) {
		return ""
	}
	return fmt.Sprintf("the world fell %.1f s behind the clock despite --realtime; use fewer --jobs or robots", p.lost.Seconds())
}

// minSlowSteps keeps a few hiccups of a busy machine from causing a warning.
const minSlowSteps = 5

// responseTimes sums up how long the world has waited for a controller.
type responseTimes struct {
	steps     int
	slowSteps int
	total     time.Duration
}

func (r *responseTimes) add(took, interval time.Duration) {
	r.steps++
	r.total += took
	if took > interval {
		r.slowSteps++
	}
}

// warning describes a controller that regularly takes longer than a step, or is empty.
func (r *responseTimes) warning(name string, interval time.Duration) string {
	if r.slowSteps < minSlowSteps {
		return ""
	}
	mean := r.total / time.Duration(r.steps)
	if mean <= interval {
		return ""
	}
	return fmt.Sprintf("%s took %v on average for a step of %v; the world waited, which a real robot would not: use --realtime", name, mean.Round(time.Millisecond), interval)
}
