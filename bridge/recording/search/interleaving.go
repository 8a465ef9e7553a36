package search

import (
	"math"

	"callboard/bridge/extensions/rules/judge"
)

// interleaving follows the order of the worlds' messages, in place of arrival times.
type interleaving struct {
	elapsed     float64 // s, by the fastest clock of each moment
	worlds      map[string]*worldProgress
	hasArrivals bool
}

// worldProgress is a world's part of an interleaving. Its times are in s.
type worldProgress struct {
	name        string
	elapsed     float64 // by its own clock
	first, last float64 // interleaving.elapsed at its messages; first is NaN before them
}

// robotProgress is a robot's part of an interleaving.
type robotProgress struct {
	world   *worldProgress
	devices map[uint32]*deviceProgress // by interface and index
}

// deviceProgress has the times, in s, of a device's latest message.
type deviceProgress struct{ stamp, inWorld, inRun float64 }

func (v *interleaving) take(r *record) {
	switch {
	case r.kind == up:
		r.robot.progress = robotProgress{world: v.worldNamed(r.up.world), devices: map[uint32]*deviceProgress{}}
	case r.kind != data && r.kind != pass:
	case r.arrival != 0:
		v.hasArrivals = true
	case r.robot.progress.world != nil && !math.IsNaN(r.time) && !math.IsInf(r.time, 0):
		v.advance(&r.robot.progress, r)
	}
}

func (v *interleaving) worldNamed(name string) *worldProgress {
	if v.worlds == nil {
		v.worlds = map[string]*worldProgress{}
	}
	if v.worlds[name] == nil {
		v.worlds[name] = &worldProgress{name: name, first: math.NaN()}
	}
	return v.worlds[name]
}

// advance takes a message. At least the step of its stamp has passed since the device's previous one.
func (v *interleaving) advance(robot *robotProgress, r *record) {
	world := robot.world
	key := uint32(r.device.Interf)<<16 | uint32(r.device.Index)
	device := robot.devices[key]
	if device == nil {
		device = &deviceProgress{stamp: r.time}
		robot.devices[key] = device
	}
	step := max(0, r.time-device.stamp)
	world.elapsed = max(world.elapsed, device.inWorld+step)
	v.elapsed = max(v.elapsed, device.inRun+step)
	*device = deviceProgress{stamp: r.time, inWorld: world.elapsed, inRun: v.elapsed}
	if math.IsNaN(world.first) {
		world.first = v.elapsed
	}
	world.last = v.elapsed
}

// setAbsences gives the judge the time that each world lacks, where arrival times cannot.
func (s *Search) setAbsences() {
	recordings := 0
	for _, f := range s.files {
		if f.previous == nil {
			recordings++
		}
	}
	for _, r := range s.order {
		world := r.progress.world
		switch {
		case world == nil || len(s.worlds.worlds) < 2:
		case s.files[0].run.HasRestarts(world.name): // the rest of its time is in other trials
			r.SetAbsence(judge.Absence{})
		case !s.worlds.hasArrivals && world.last > world.first:
			present := world.last - world.first
			speed := world.elapsed / present
			from, to := s.config.Query.Range(world.name)
			isWhole := math.IsInf(from, -1) && math.IsInf(to, 1)
			r.SetAbsence(judge.Absence{Seconds: (s.worlds.elapsed - present) * speed, IsUpperBound: !isWhole || recordings > 1})
		}
	}
}
