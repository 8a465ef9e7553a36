package recorder

import (
	"cmp"
	"maps"

	"callboard/bridge/recording"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/player/simulations"
)

// serversWithoutWorld implements simulations.Config.Servers.
func (r *Recorder) serversWithoutWorld() (all []simulations.Server) {
	for _, s := range r.config.Servers {
		if s.World == "" {
			all = append(all, simulations.Server{Address: s.Address, Dial: s.Dial})
		}
	}
	return all
}

func (o *source) presentWorld() string {
	if o.server.World != "" {
		return o.server.World
	}
	return o.recorder.atlas.World(o.server.Address)
}

// followWorld records a reconnect if the server's simulation has got another world.
func (o *source) followWorld() {
	world := o.presentWorld()
	if world == o.world {
		return
	}
	for _, robot := range o.robots {
		o.put(recording.Record{Kind: recording.Down, Robot: robot})
	}
	o.world = world
	byRobot := map[string][]*player.Device{}
	for _, at := range sorting.SortedFunc(maps.Keys(o.devices), compareAddrs) {
		moved := *o.devices[at]
		moved.World = world
		o.devices[at] = &moved
		byRobot[moved.Robot] = append(byRobot[moved.Robot], &moved)
	}
	for _, robot := range o.robots {
		o.put(recording.Record{Kind: recording.Up, Robot: robot, Devices: byRobot[robot]})
	}
}

func compareAddrs(a, b player.Addr) int {
	return cmp.Or(cmp.Compare(a.Interf, b.Interf), cmp.Compare(a.Index, b.Index))
}
