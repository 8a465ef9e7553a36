package pilot

import (
	"encoding/binary"
	"fmt"
	"math"

	"callboard/player"
	"callboard/player/iface"
)

// properties are the commands that get or set a property of a robot's simulation. Stage has
// the color. The others are those of callboard sim, and are about the whole world
// (protocol.Command.OfWorld). Values are memory of a little-endian machine.
var properties = []command{
	getting("color", 16, func(v []byte) any {
		part := func(i int) uint8 {
			return uint8(math.Round(255 * min(max(finite(float64(math.Float32frombits(little.Uint32(v[4*i:])))), 0), 1)))
		}
		return fmt.Sprintf("#%02x%02x%02x", part(0), part(1), part(2))
	}),
	getting("paused", 4, func(v []byte) any { return little.Uint32(v) != 0 }),
	getting("speed", 8, func(v []byte) any { return finite(math.Float64frombits(little.Uint64(v))) }),
	setting("pause", "paused", "on or off; callboard sim or a replay", func(v float64) ([]byte, bool) { return little.AppendUint32(nil, uint32(v)), v == 0 || v == 1 }),
	setting("step", "step", "[N] up to 1000, while paused; callboard sim only", func(v float64) ([]byte, bool) {
		return little.AppendUint32(nil, uint32(v)), v >= 1 && v <= 1000 && v == math.Trunc(v)
	}),
	setting("speed", "speed", "a multiple of real time, from 0.001; 0 is as fast as possible; callboard sim only", func(v float64) ([]byte, bool) {
		return little.AppendUint64(nil, math.Float64bits(v)), v == 0 || v >= 0.001
	}),
}

var little = binary.LittleEndian

func property(robot, name string, value []byte) *iface.SimulationPropertyReq {
	return &iface.SimulationPropertyReq{Name: iface.CString(robot), Prop: iface.CString(name), Value: value}
}

// getting returns the command that asks for a property of so many bytes.
func getting(name string, size int, read func([]byte) any) command {
	return command{
		name: "get_" + name, args: "no arguments; in a simulation", interf: player.InterfaceSimulation, request: true, property: true,
		build: func(robot string, _ []float64) (uint8, any, any) {
			return iface.ReqSimulationGetProperty, property(robot, name, make([]byte, size)), &iface.SimulationPropertyReq{}
		},
		result: func(answer any) any {
			value := make([]byte, size)
			copy(value, answer.(*iface.SimulationPropertyReq).Value)
			return map[string]any{name: read(value)}
		},
	}
}

// setting returns the command that sets a property of the whole world to its argument, 1
// if there is none. write also reports whether the argument is right.
func setting(name, prop, args string, write func(float64) ([]byte, bool)) command {
	value := func(a []float64) ([]byte, bool) { return write(append(a, 1)[0]) }
	return command{
		name: name, args: args, interf: player.InterfaceSimulation, most: 1, request: true, property: true,
		valid: func(a []float64) bool { _, ok := value(a); return ok },
		build: func(robot string, a []float64) (uint8, any, any) {
			v, _ := value(a)
			return iface.ReqSimulationSetProperty, property(robot, prop, v), nil
		},
	}
}

// finite returns 0 for what JSON has no number for.
func finite(v float64) float64 {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return 0
	}
	return v
}
