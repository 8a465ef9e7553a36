package pilot

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/player"
)

// Driver describes the motion that a robot was last commanded to make.
type Driver struct {
	Name    string  `json:"name"`            // of the sender; "" if it is anonymous
	Command string  `json:"command"`         // "velocity", "goto" or "goal"
	Until   float64 `json:"until,omitempty"` // s, Unix; 0: it has no deadline
	Tied    bool    `json:"tied,omitempty"`  // it stops when its program ends
	// LimitedBy names the rules that have reduced the velocity; nil: none. The pointer keeps
	// Driver comparable.
	LimitedBy *[]string `json:"limited_by,omitempty"`
	// PausedBy names the rules whose limits a goal waits for; nil: none.
	PausedBy *[]string `json:"paused_by,omitempty"`
}

// Driver describes the current motion, or returns nil.
func (p *Pilot) Driver() *Driver {
	p.mu.Lock()
	defer p.mu.Unlock()
	paused, pausedBy := p.machine.Paused()
	c := cmp.Or(paused, p.machine.Driving())
	if c == nil {
		return nil
	}
	d := &Driver{Name: c.From.Name, Command: "velocity", Tied: c.From.Tied || c.NeedsProgram()}
	if c.Device.Interf == player.InterfacePlanner {
		d.Command = "goal"
	} else if c.Kind == motion.Goal {
		d.Command = "goto"
	}
	if rules := slices.Clone(c.LimitedBy()); rules != nil {
		d.LimitedBy = &rules
	}
	if pausedBy != nil {
		d.PausedBy = &pausedBy
	}
	if end := p.machine.EndOf(time.Now(), c); !end.IsZero() {
		d.Until = p.now() + time.Until(end).Seconds()
	}
	return d
}

// Counts are a pilot's interventions so far.
type Counts struct {
	Stops                map[motion.Reason]uint64 // automatic ones
	Reductions, Refusals map[string]uint64        // by rule
}

// Counts returns a copy of the counters.
func (p *Pilot) Counts() Counts {
	p.mu.Lock()
	defer p.mu.Unlock()
	return Counts{maps.Clone(p.counts.Stops), maps.Clone(p.counts.Reductions), maps.Clone(p.counts.Refusals)}
}
