// Package queue keeps a robot's places in the order of fleet_first.
package queue

import (
	"slices"

	"callboard/subscribe/input"
	"callboard/subscribe/proximity"
)

// Place is a robot's place in the order of fleet_first, for one argument of a limit or latch.
// Its JSON is a stored format.
type Place struct {
	Argument uint64  `json:"argument,string"`  // its identifier, without a rule's timeouts
	Since    int64   `json:"since"`            // µs on the robot's clock, when the argument became true
	Arrival  float64 `json:"arrival"`          // the same moment in s on the broker's clock
	Ticket   int64   `json:"ticket,omitempty"` // see proximity.Value
	Behind   string  `json:"behind,omitempty"` // the robot that is first, unless this one is
}

// Config connects a session's Places to its broker.
type Config struct {
	// Issue returns the ticket for an arrival time in s, or 0 if it cannot issue one yet.
	Issue func(arrival float64) int64
	// Changed is called when the result of All has changed.
	Changed func()
	// NotesFirst has Place.Behind set, for a robot that may move to a broker which has not heard of the others.
	NotesFirst bool
}

// Places are a robot's places. Only a false result or Forget ends one, so it
// outlasts the time in which no broker asks for its argument. They belong to the session's goroutine.
type Places struct {
	Config   *Config     // nil: none are kept
	Capacity int         // the most that are kept
	held     []heldPlace // oldest first
}

type heldPlace struct {
	Place
	isRestored bool // no result has confirmed it yet
}

// IsEmpty reports whether the robot has no place.
func (p *Places) IsEmpty() bool { return len(p.held) == 0 }

// All returns the places. The result is constant while the robot stays in its queues.
func (p *Places) All() (all []Place) {
	for _, held := range p.held {
		all = append(all, held.Place)
	}
	return all
}

// Restore takes the places of an earlier session, in preference to its own. Each applies if its
// argument's next result is true.
func (p *Places) Restore(all []Place) {
	for _, place := range all {
		p.put(place).isRestored = true
	}
}

func (p *Places) find(argument uint64) *heldPlace {
	for i := range p.held {
		if p.held[i].Argument == argument {
			return &p.held[i]
		}
	}
	return nil
}

func (p *Places) put(place Place) *heldPlace {
	p.Remove(place.Argument)
	if len(p.held) == p.Capacity { // some are of rules that no longer exist
		p.held = slices.Delete(p.held, 0, 1)
	}
	p.held = append(p.held, heldPlace{Place: place})
	p.noteChange()
	return &p.held[len(p.held)-1]
}

// Remove ends an argument's place.
func (p *Places) Remove(argument uint64) {
	if p.find(argument) != nil {
		p.held = slices.DeleteFunc(p.held, func(held heldPlace) bool { return held.Argument == argument })
		p.noteChange()
	}
}

// Forget ends all places.
func (p *Places) Forget() {
	p.held = nil
	p.noteChange()
}

func (p *Places) noteChange() {
	if p.Config != nil {
		p.Config.Changed()
	}
}

// Take takes an argument's new number, of a time in µs and an arrival time in s. It sets the
// value's Since and Ticket.
func (p *Places) Take(c *Claim, value *proximity.Value, at int64, takenAt float64, record *input.Record) {
	holds := value.Number != 0
	isQueued := holds && c.LimitID != 0 && p.Config != nil
	if isQueued {
		p.resume(c, at, takenAt, record.Server)
	}
	value.Since = c.streak.take(holds, at, takenAt, record)
	value.Ticket = 0
	if isQueued {
		value.Ticket = p.confirm(c, record.Server)
	} else if !holds {
		p.Remove(c.Argument)
	}
}

// resume continues a place that the argument's streak does not know.
func (p *Places) resume(c *Claim, at int64, takenAt float64, server input.Server) {
	held := p.find(c.Argument)
	if held == nil || c.streak.holds && !held.isRestored {
		return
	}
	held.isRestored = false
	if server != input.RealServer && at < held.Since { // a simulator has restarted
		p.Remove(c.Argument)
		return
	}
	c.streak.resume(held.Place, at, takenAt, server)
}

// confirm brings the place of a true argument up to date, and returns its ticket.
func (p *Places) confirm(c *Claim, server input.Server) (ticket int64) {
	held := p.find(c.Argument)
	if held == nil {
		held = p.put(Place{Argument: c.Argument})
	}
	before := held.Place
	if held.Arrival == 0 || held.Since != c.streak.since {
		held.Since = c.streak.since
		held.Arrival = c.streak.beganAt()
	}
	if server != input.RealServer {
		held.Ticket = 0
	} else if held.Ticket == 0 {
		held.Ticket = p.Config.Issue(held.Arrival)
	}
	if held.Place != before {
		p.noteChange()
	}
	return held.Ticket
}

// FollowFrame notes which robot is first in one queue. A standby takes the ticket from the active's frames.
func (p *Places) FollowFrame(f *proximity.Frame, robot string, c *Claim, isStandby bool) {
	held := p.find(c.Argument)
	if held == nil || c.LimitID == 0 || p.Config == nil {
		return
	}
	if isStandby {
		held.copyTicket(f, robot, c.LimitID)
	}
	if p.Config.NotesFirst {
		p.noteFirst(held, f.Summarize(proximity.Selection{Argument: c.LimitID}), robot)
	}
}

// Adopt gives a standby the active broker's value of an argument.
func (p *Places) Adopt(c *Claim, value *proximity.Value) {
	c.streak.holds = value.Number != 0
	c.streak.since = value.Since
	if held := p.find(c.Argument); held != nil {
		held.Ticket = value.Ticket
	}
}

func (h *heldPlace) copyTicket(f *proximity.Frame, robot string, argument uint64) {
	if v, _ := f.ValueOf(robot, -1, argument); v != nil && v.Ticket != 0 {
		h.Ticket = v.Ticket
	}
}

func (p *Places) noteFirst(held *heldPlace, queue *proximity.Summary, robot string) {
	behind := queue.First
	if behind == robot {
		behind = ""
	}
	mayLackFirst := queue.Lacking > 0 && held.Behind != ""
	if behind != held.Behind && !mayLackFirst {
		held.Behind = behind
		p.noteChange()
	}
}
