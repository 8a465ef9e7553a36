package poses

import "callboard/internal/wake"

// Pace says whether a connection's readings can wait.
type Pace int

// The paces of a connection.
const (
	Disconnected Pace = iota
	Live              // also a replay at a fixed speed
	Waiting           // a replay at full speed that is paused or has ended
	Streaming         // a replay at full speed
)

// paces counts a world's local connections by their Pace.
type paces [Streaming + 1]int

// canWait reports whether delaying the world's frames affects only replays at full speed.
func (p *paces) canWait() bool { return p[Live] == 0 && p[Waiting]+p[Streaming] > 0 }

func (p *paces) streaming() bool { return p[Live] == 0 && p[Streaming] > 0 }

func (h *Hub) pacesOf(world string) *paces {
	if h.paces[world] == nil {
		h.paces[world] = new(paces)
	}
	return h.paces[world]
}

// ChangePace records a new pace for one of a world's connections.
func (h *Hub) ChangePace(world string, from, to Pace) {
	h.mu.Lock()
	defer h.mu.Unlock()
	counts := h.pacesOf(world)
	counts[from]--
	counts[to]++
	wake.Signal(h.wake)
}

// HasBacklog reports whether a world that can wait has frames to deliver.
func (h *Hub) HasBacklog(world string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	w := h.worlds[world]
	return w != nil && w.stage != nil && w.stage.paces.canWait() && w.stage.due == 0
}

// ExpectsFrame reports whether the reports so far may still give a world a frame, or one is being delivered.
func (h *Hub) ExpectsFrame(world string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	w := h.worlds[world]
	if w == nil || w.stage == nil {
		return false
	}
	w.stage.poll(h.now()) // Run may not have seen a new pace yet
	return w.stage.due != never || w.stage.paces.streaming()
}

// room returns nil if the stage's next frame may be delivered; see Config.Room.
func (s *Stage) room() <-chan struct{} {
	s.hub.mu.Lock()
	defer s.hub.mu.Unlock()
	if s.hub.config.Room == nil || !s.paces.canWait() {
		return nil
	}
	s.due = s.advance(s.hub.now())
	if s.frame == nil {
		return nil
	}
	return s.hub.config.Room()
}
