package robots

import (
	"sync"

	"callboard/bridge/drive/pilot"
	"callboard/player/client"
)

// findSimulation finds the session with a session's simulation, if that is named. There is
// one even if no robot is there. That of another server of a fleet is not used: it may go.
func (all *roster) findSimulation(s *session) (err error) {
	at := s.server.Simulation
	if at == nil {
		return nil
	}
	for _, other := range all.sessions {
		if other.server.Address == at.Address && (other == s || other.server.Turn == 0) {
			s.simulation.Store(other)
			return nil
		}
	}
	simulation, err := newSession(s.owner, Server{Address: at.Address, Dial: s.server.Dial, Jitter: s.server.Jitter})
	if err != nil {
		s.server.Simulation = nil
		return err
	}
	s.simulation.Store(simulation)
	all.sessions = append(all.sessions, simulation)
	return nil
}

// simulationDevice returns the simulation that the configuration names, or a nil client.
func (s *session) simulationDevice() (*client.Client, uint16) {
	simulation := s.simulation.Load()
	if simulation == nil {
		return nil, 0
	}
	return simulation.client, s.server.Simulation.Index
}

// simulationServer returns the simulation that the configuration names, or nil.
func (s *session) simulationServer() (*pilot.Server, uint16) {
	if s.server.Simulation == nil {
		return nil, 0
	}
	return &s.simulation.Load().commanded, s.server.Simulation.Index
}

// gate is what others wait at; its zero value is shut.
type gate struct {
	mu     sync.Mutex
	passes chan struct{} // closed while it is open; nil: nobody has waited
	opened bool
}

func (g *gate) open() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.opened {
		close(g.channel())
	}
	g.opened = true
}

func (g *gate) shut() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.opened {
		g.opened, g.passes = false, nil
	}
}

func (g *gate) isOpen() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.opened
}

// passed returns a channel that is closed once the gate is open.
func (g *gate) passed() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.channel()
}

// channel is called with the lock held.
func (g *gate) channel() chan struct{} {
	if g.passes == nil {
		g.passes = make(chan struct{})
	}
	return g.passes
}
