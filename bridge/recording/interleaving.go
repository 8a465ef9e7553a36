package recording

import (
	"math"

	"callboard/player"
)

// Interleaving follows the order of the worlds' messages, in place of arrival times.
type Interleaving struct {
	Elapsed float64 // s, by the fastest clock of each moment
	Worlds  map[string]*WorldProgress
	MaxStep float64 // s; a longer step is a clock jump, and takes no time. 0: no limit
}

// WorldProgress is a world's part of an Interleaving. Its times are in s.
type WorldProgress struct {
	Name        string
	Elapsed     float64 // by its own clock
	First, Last float64 // Interleaving.Elapsed at its messages; First is NaN before them
}

// SessionProgress is the part of an Interleaving of one session of a robot.
type SessionProgress struct {
	World   *WorldProgress
	devices map[uint32]*deviceProgress // by interface and index
}

// deviceProgress has the times, in s, of a device's latest message.
type deviceProgress struct{ stamp, inWorld, inRun float64 }

// BeginSession takes the Up of a robot in a world.
func (v *Interleaving) BeginSession(world string) SessionProgress {
	if v.Worlds == nil {
		v.Worlds = map[string]*WorldProgress{}
	}
	if v.Worlds[world] == nil {
		v.Worlds[world] = &WorldProgress{Name: world, First: math.NaN()}
	}
	return SessionProgress{World: v.Worlds[world], devices: map[uint32]*deviceProgress{}}
}

// Advance takes a message. At least the step of its stamp has passed since the device's previous one.
func (v *Interleaving) Advance(session SessionProgress, from player.Addr, stamp float64) {
	world := session.World
	if world == nil || math.IsNaN(stamp) || math.IsInf(stamp, 0) {
		return
	}
	key := uint32(from.Interf)<<16 | uint32(from.Index)
	device := session.devices[key]
	if device == nil {
		device = &deviceProgress{stamp: stamp}
		session.devices[key] = device
	}
	step := max(0, stamp-device.stamp)
	if v.MaxStep > 0 && step > v.MaxStep {
		step = 0
	}
	world.Elapsed = max(world.Elapsed, device.inWorld+step)
	v.Elapsed = max(v.Elapsed, device.inRun+step)
	*device = deviceProgress{stamp: stamp, inWorld: world.Elapsed, inRun: v.Elapsed}
	if math.IsNaN(world.First) {
		world.First = v.Elapsed
	}
	world.Last = v.Elapsed
}
