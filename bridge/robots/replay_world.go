package robots

import (
	"context"

	"callboard/internal/wake"
)

// A server without a configured world takes the one that a replay names, or that of its simulation.
// A session's world is fixed, so the session is replaced as in a reload, before it has opened any device.

// acceptWorld implements client.Config.AcceptWorld.
func (s *session) acceptWorld(recorded string) bool {
	if recorded == "" && s.server.configuredWorld() == "" {
		recorded = s.owner.atlas.World(s.server.Address)
	}
	if recorded == s.server.World || len(s.robots) == 0 {
		return true
	}
	if configured := s.server.configuredWorld(); configured != "" {
		if recorded != "" {
			s.owner.comings.Warn("the configured world replaces that of the recording, so results may differ from a query's",
				"player", s.server.Address, "configured", configured, "recorded", recorded)
		}
		return true
	}
	s.nextWorld.Store(&recorded)
	wake.Signal(s.owner.worldChanged)
	return false
}

func (s *Server) configuredWorld() string {
	if s.hasLearnedWorld {
		return ""
	}
	return s.World
}

// followWorlds replaces the sessions that are in the wrong world, until ctx ends.
func (r *Robots) followWorlds(ctx context.Context) {
	for {
		select {
		case <-r.worldChanged:
			if err := r.changeWorlds(); err != nil {
				r.log.Error("cannot put robots into their world", "error", err)
			}
		case <-ctx.Done():
			return
		}
	}
}

func (r *Robots) changeWorlds() error {
	r.changing.Lock()
	defer r.changing.Unlock()
	moved := map[*session]bool{}
	var servers []Server
	for _, s := range r.now().players {
		if world := s.nextWorld.Load(); world != nil {
			server := s.server
			server.World = *world
			server.hasLearnedWorld = true
			server.isReplay = *world != r.atlas.World(server.Address)
			servers = append(servers, server)
			moved[s] = true
		}
	}
	if !r.running || len(servers) == 0 {
		return nil
	}
	return r.replaceLocked(func(s *session) bool { return moved[s] }, servers)
}

// successor returns the robot that takes the place of one whose session is ending, or nil.
func (r *robot) successor() *robot {
	owner := r.session.owner
	owner.changing.Lock() // waits for the replacement
	defer owner.changing.Unlock()
	if next := owner.find(r.name); next != nil && next != r && next.session.client != nil {
		return next
	}
	return nil
}
