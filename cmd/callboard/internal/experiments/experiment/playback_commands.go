package experiment

import (
	"log/slog"
	"strings"

	"callboard/bridge/recording/replay"
	"callboard/cmd/callboard/internal/experiments/lockstep"
	"callboard/cmd/callboard/internal/scenarios/worldmap"
	"callboard/player"
	"callboard/player/iface"
)

// Handle accepts commands and settings without any effect, and answers other requests from the recording.
func (p *playback) Handle(robot int, h player.Header, _ any) (answer any, ok bool) {
	if h.Interf == player.InterfaceSimulation {
		isPlacement := h.Subtype == iface.ReqSimulationSetPose2D || h.Subtype == iface.ReqSimulationSetPose3D
		return nil, h.Type == player.Request && isPlacement
	}
	if h.Type == player.Command {
		return nil, true
	}
	if answer := p.stepper.Answer(p.names[robot], h.Addr, h.Subtype); answer != nil {
		return answer, true
	}
	return nil, isSetting(h)
}

// isSetting reports whether a request only changes its device, so that an empty reply answers it.
func isSetting(h player.Header) bool {
	request, isKnown := iface.Lookup(h.Interf, player.Request, h.Subtype)
	if !isKnown {
		return false
	}
	for _, word := range []string{"SET_", "POWER", "ENABLE", "RESET", "MODE", "_PID", "_PROF"} {
		if strings.Contains(request.Name, word) && !strings.Contains(request.Name, "GET_") {
			return true
		}
	}
	return false
}

// ports returns the recorded Player servers, with the floor plan that replay would serve.
func (p *playback) ports() (all []lockstep.Port, err error) {
	maps := worldmap.Recorded([]replay.Source{p.input.source}, slog.New(slog.DiscardHandler))
	for i, recorded := range p.stepper.Ports() {
		drivers := worldmap.WithMap(recorded, maps)
		port := lockstep.Port{Number: i, Driver: drivers[0], Beside: drivers[1:]}
		owners := map[player.Addr]int{}
		for _, name := range recorded.Robots {
			index := p.indexes[name]
			for k, d := range p.robots[index].described() {
				owners[bare(d.Addr)] = index
				isBase := k == 0 && d.Interf == player.InterfacePosition2D && !d.Annotation.Published
				port.Devices = append(port.Devices, lockstep.PortDevice{Addr: bare(d.Addr), Alias: bare(d.Addr), Driver: d.Driver, Robot: index, IsBase: isBase})
			}
		}
		port.Apply = func(h player.Header, body any) (any, bool) { return p.Handle(owners[bare(h.Addr)], h, body) }
		all = append(all, port)
	}
	return all, nil
}
