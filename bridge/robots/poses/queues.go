package poses

import (
	"maps"
	"time"

	"callboard/internal/wake"
	"callboard/subscribe/proximity"
)

const (
	maxTicket          = 1 << 60         // so that sums cannot overflow
	reviewHandoverEach = 3 * time.Second // long enough for all brokers to hear of the robot's next one
)

// Queues is a hub's part in the order of fleet_first. It is safe for concurrent use.
type Queues struct{ hub *Hub }

// QueuesOf returns a hub's queues. A method would make them part of the public API.
func QueuesOf(h *Hub) Queues { return Queues{h} }

// ticketClock turns arrival times into tickets. It runs ahead of every ticket that the broker
// has seen, so a newcomer is last even if another broker's clock is fast. Times are in µs.
type ticketClock struct {
	lead  int64 // on the broker's clock
	floor int64 // the latest ticket that was ahead of it
}

func (c *ticketClock) observe(ticket, now int64) {
	if ticket > now+c.lead && ticket < maxTicket {
		c.lead = ticket - now
		c.floor = ticket
	}
}

func (c *ticketClock) issue(arrival int64) int64 { return max(arrival+c.lead, c.floor+1) }

// Issue returns the ticket for an arrival time in s. A standby issues none, and returns 0.
func (q Queues) Issue(arrival float64) int64 {
	q.hub.mu.Lock()
	defer q.hub.mu.Unlock()
	micros, isValid := proximity.Micros(arrival)
	if q.hub.standby || !isValid {
		return 0
	}
	return q.hub.tickets.issue(micros)
}

// Observe takes a ticket that another process may have issued.
func (q Queues) Observe(ticket int64) {
	q.hub.mu.Lock()
	defer q.hub.mu.Unlock()
	q.hub.tickets.observe(ticket, q.hub.config.Clock.Micro())
}

func (h *Hub) observeTickets(values *proximity.Values) {
	if values == nil {
		return
	}
	for i := range values.List {
		if ticket := values.List[i].Ticket; ticket > h.tickets.floor {
			h.tickets.observe(ticket, h.config.Clock.Micro())
		}
	}
}

// Expect makes a world miss a robot of an unknown broker, until it is reported or forgotten.
func (q Queues) Expect(world, robot string) {
	q.hub.mu.Lock()
	defer q.hub.mu.Unlock()
	w := q.hub.world(world)
	w.expected = append(w.expected, robot)
	if w.stage != nil {
		w.stage.seedExpected(w)
	}
}

func (s *Stage) seedExpected(w *world) {
	for _, robot := range w.expected {
		if _, isPresent := s.owners[robot]; !isPresent && !s.stage.Compares(robot) {
			s.stage.Report(proximity.Report{Robot: robot, Kind: proximity.Gone}, s.hub.now())
			s.setValues(robot, &proximity.Values{Away: true})
		}
	}
	w.expected = nil
}

// handover is a robot that this broker has given up, and that its world still misses.
type handover struct {
	world    string
	reviewAt time.Duration
}

// HandOver is Hub.Remove for a robot of a pool. The robot stays away from its world until another
// broker has it or it has left the pool, so that those behind it keep waiting.
func (q Queues) HandOver(world, robot string) {
	h := q.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.dismissed, robot) // its record says that now
	h.handovers[robot] = handover{world: world, reviewAt: h.now() + reviewHandoverEach}
	wake.Signal(h.wake)
}

// TakeBack ends any handover of a robot that this broker reads again, in a world.
func (q Queues) TakeBack(world, robot string) {
	h := q.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	if open, found := h.handovers[robot]; found && open.world != world {
		h.endHandover(robot)
	}
	delete(h.handovers, robot)
}

func (h *Hub) endHandover(robot string) {
	h.report(h.world(h.handovers[robot].world), proximity.Report{Robot: robot, Kind: proximity.Gone, Removed: true})
	delete(h.handovers, robot)
}

// reviewHandovers returns when to call it again. The caller must not hold the lock.
func (h *Hub) reviewHandovers() (due time.Duration) {
	var all map[string]handover
	h.mu.Lock()
	if len(h.handovers) > 0 {
		all = maps.Clone(h.handovers)
	}
	h.mu.Unlock()
	due = never
	for robot, open := range all {
		due = min(due, open.reviewAt)
		if open.reviewAt <= h.now() {
			h.reviewHandover(robot, open, h.config.IsPooled != nil && h.config.IsPooled(robot))
		}
	}
	return due
}

func (h *Hub) reviewHandover(robot string, open handover, isPooled bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.handovers[robot] != open {
		return
	}
	hasArrived := h.world(open.world).members[robot] != nil
	if hasArrived || !isPooled {
		h.endHandover(robot)
		return
	}
	open.reviewAt = h.now() + reviewHandoverEach
	h.handovers[robot] = open
}

// isAwayHere reports whether this broker reads a robot that is not connected.
func (s *Stage) isAwayHere(robot string) bool {
	_, isPresent := s.owners[robot]
	_, isGivenUp := s.hub.handovers[robot]
	return s.locals[robot] && !isPresent && !isGivenUp
}
