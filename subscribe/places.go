package subscribe

import (
	"slices"

	"callboard/player/input"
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

// PlacesConfig connects a session's Places to its broker.
type PlacesConfig struct {
	// Issue returns the ticket for an arrival time in s, or 0 if it cannot issue one yet.
	Issue func(arrival float64) int64
	// Changed is called when the result of All has changed.
	Changed func()
	// NotesFirst has Place.Behind set, for a robot that may move to a broker which has not heard of the others.
	NotesFirst bool
}

// Places are a robot's places. Only a false result or Session.ForgetPlaces ends one, so it
// outlasts the time in which no broker asks for its argument. They belong to the session's goroutine.
type Places struct {
	config *PlacesConfig // nil: none are kept
	held   []heldPlace   // oldest first
}

type heldPlace struct {
	Place
	isRestored bool // no result has confirmed it yet
}

// Places returns the robot's places. There are none without SessionConfig.Places.
func (s *Session) Places() *Places {
	s.places.config = s.config.Places
	return &s.places
}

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
	p.remove(place.Argument)
	if len(p.held) == maxEvaluated { // some are of rules that no longer exist
		p.held = slices.Delete(p.held, 0, 1)
	}
	p.held = append(p.held, heldPlace{Place: place})
	p.noteChange()
	return &p.held[len(p.held)-1]
}

func (p *Places) remove(argument uint64) {
	if p.find(argument) != nil {
		p.held = slices.DeleteFunc(p.held, func(held heldPlace) bool { return held.Argument == argument })
		p.noteChange()
	}
}

func (p *Places) forget() {
	p.held = nil
	p.noteChange()
}

func (p *Places) noteChange() {
	if p.config != nil {
		p.config.Changed()
	}
}

// take takes an argument's new number, of a time in µs and an arrival time in s. It sets the
// value's Since and Ticket.
func (p *Places) take(c *contribution, at int64, takenAt float64, record *input.Record) {
	holds := c.value.Number != 0
	isQueued := holds && c.limitID != 0 && p.config != nil
	if isQueued {
		p.resume(c, at, takenAt, record.Server)
	}
	c.value.Since = c.streak.take(holds, at, takenAt, record)
	c.value.Ticket = 0
	if isQueued {
		c.value.Ticket = p.confirm(c, record.Server)
	} else if !holds {
		p.remove(c.plainID)
	}
}

// resume continues a place that the argument's streak does not know.
func (p *Places) resume(c *contribution, at int64, takenAt float64, server input.Server) {
	held := p.find(c.plainID)
	if held == nil || c.streak.holds && !held.isRestored {
		return
	}
	held.isRestored = false
	if server != input.RealServer && at < held.Since { // a simulator has restarted
		p.remove(c.plainID)
		return
	}
	c.streak.resume(held.Place, at, takenAt, server)
}

// confirm brings the place of a true argument up to date, and returns its ticket.
func (p *Places) confirm(c *contribution, server input.Server) (ticket int64) {
	held := p.find(c.plainID)
	if held == nil {
		held = p.put(Place{Argument: c.plainID})
	}
	before := held.Place
	if held.Arrival == 0 || held.Since != c.streak.since {
		held.Since = c.streak.since
		held.Arrival = c.streak.beganAt()
	}
	if server != input.RealServer {
		held.Ticket = 0
	} else if held.Ticket == 0 {
		held.Ticket = p.config.Issue(held.Arrival)
	}
	if held.Place != before {
		p.noteChange()
	}
	return held.Ticket
}

// followFrame notes which robot is first. A standby takes the tickets from the active's frames.
func (p *Places) followFrame(f *proximity.Frame, t *ticker, isStandby bool) {
	if len(p.held) == 0 || t == nil {
		return
	}
	for _, c := range t.contributor.contributions {
		held := p.find(c.plainID)
		if held == nil || c.limitID == 0 || p.config == nil {
			continue
		}
		if isStandby {
			held.copyTicket(f, t.poses.Name, c.limitID)
		}
		if p.config.NotesFirst {
			p.noteFirst(held, f.Summarize(proximity.Selection{Argument: c.limitID}), t.poses.Name)
		}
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
