package poses

import (
	"slices"
	"time"

	"callboard/internal/wake"
	"callboard/subscribe/proximity"
)

// Published shows the robots that are declared as published in all worlds of a hub. It is safe
// for concurrent use.
type Published struct{ hub *Hub }

// PublishedOf returns a hub's declared robots. A method would make them part of the public API.
func PublishedOf(h *Hub) Published { return Published{h} }

// Names returns the robots, sorted.
func (p Published) Names() []string {
	p.hub.mu.Lock()
	defer p.hub.mu.Unlock()
	return p.hub.config.Stage.Published.Names()
}

// Set replaces the robots, also in running stages.
func (p Published) Set(robots *proximity.Published) {
	h := p.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	h.config.Stage.Published = robots
	for _, w := range h.worlds {
		if w.stage != nil {
			w.stage.reportAgain(w, w.stage.stage.SetPublished(robots))
		}
	}
	wake.Signal(h.changed)
	wake.Signal(h.wake)
}

// reportAgain restores the robots that a stage has forgotten. Those of other brokers are missed
// until the fetcher has asked again.
func (s *Stage) reportAgain(w *world, robots []string) {
	if len(robots) == 0 {
		return
	}
	for _, robot := range robots {
		delete(s.owners, robot)
	}
	for _, r := range s.backlog(w, Present) {
		if slices.Contains(robots, r.Robot) {
			s.report(local, r, s.hub.now())
		}
	}
	s.seedMembers()
}

func (s *Stage) backlog(w *world, after int64) []proximity.Report {
	return s.hub.backlog(w, after, s.hub.config.Stage.Published.Names())
}

// backlog is journal.since for a world, and for the published robots that are in other worlds.
func (h *Hub) backlog(of *world, after int64, published []string) []proximity.Report {
	all := of.journal.since(after)
	for _, w := range h.worlds {
		if w == of || len(published) == 0 {
			continue
		}
		isPresent := map[string]bool{} // the removal from an earlier world must not follow newer reports
		for _, r := range w.journal.since(Present) {
			isPresent[r.Robot] = true
		}
		for _, r := range w.journal.since(after) {
			if isPresent[r.Robot] && slices.Contains(published, r.Robot) {
				r.Foreign = true
				all = append(all, r)
			}
		}
	}
	return all
}

// reportElsewhere passes a local report to the stages and listeners of the other worlds that have
// declared its robot.
func (h *Hub) reportElsewhere(home *world, r proximity.Report, now time.Duration) {
	isDeclared := h.config.Stage.Published.Has(r.Robot)
	if !isDeclared && h.askedFor[r.Robot] == 0 {
		return
	}
	r.Foreign = true
	for _, w := range h.worlds {
		if w == home {
			continue
		}
		for _, l := range w.listeners {
			if slices.Contains(l.published, r.Robot) {
				l.add(r)
			}
		}
		if w.stage != nil && isDeclared {
			w.stage.report(local, r, now)
			w.stage.poll(now)
		}
	}
}
