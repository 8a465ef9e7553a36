package robots

import (
	"callboard/internal/wake"
	"callboard/player/simulations"
)

// takesWorldFromAtlas reports whether a server's world depends on the simulation that it belongs to.
func (s *Server) takesWorldFromAtlas() bool {
	return s.configuredWorld() == "" && !s.isReplay && s.ROS == nil && s.Turn == 0
}

// serversWithoutWorld implements simulations.Config.Servers.
func (r *Robots) serversWithoutWorld() (all []simulations.Server) {
	for _, s := range r.roster.Load().players {
		if s.server.takesWorldFromAtlas() {
			all = append(all, simulations.Server{Address: s.server.Address, Dial: s.server.Dial})
		}
	}
	return all
}

// withKnownWorld keeps a simulated server in its world across a reload.
func (r *Robots) withKnownWorld(server Server) Server {
	if world := r.atlas.World(server.Address); world != "" && server.takesWorldFromAtlas() {
		server.World = world
		server.hasLearnedWorld = true
	}
	return server
}

// followAtlas has the sessions replaced whose simulation has got another world.
func (r *Robots) followAtlas() {
	for _, s := range r.roster.Load().players {
		if world := r.atlas.World(s.server.Address); s.server.takesWorldFromAtlas() && world != s.server.World {
			s.nextWorld.Store(&world)
			wake.Signal(r.worldChanged)
		}
	}
}

// AtlasOf returns the atlas of the robots' simulations.
func AtlasOf(r *Robots) *simulations.Atlas { return r.atlas }

// ReviewWorlds follows a change of Config.HasOtherBrokers.
func (r *Robots) ReviewWorlds() { r.atlas.Review() }
