package main

import (
	"cmp"
	"reflect"
	"sync"

	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/bundled"
	"callboard/player"
	"callboard/player/run"
	"callboard/sim/worldfile"
)

// recordedRobots finds the settings of the robots in recordings, for query and
// view. After all files are added, it is safe for concurrent use.
type recordedRobots struct {
	settings *config.Config
	world    startPoses   // of --world; nil: each file's recorded world applies
	worlds   []startPoses // one for each file
	renamed  map[string]recordedRobot
	cache    sync.Map // name → config.Robot
}

// recordedRobot is a robot as its file knows it.
type recordedRobot struct {
	name  string
	world startPoses
}

// newRecordedRobots takes a configuration and a world, which may be "". It adds the
// zones of a bundled world to the configuration.
func newRecordedRobots(settings *config.Config, world string) (*recordedRobots, error) {
	addStartPoses(settings, "")
	r := &recordedRobots{settings: settings, renamed: map[string]recordedRobot{}}
	if world != "" {
		if err := checkWorldName(world); err != nil {
			return nil, err
		}
		settings.Zones = bundled.WithZones(world, settings.Zones)
		w, problems := worldfile.Load(bundled.Resolve(openFile, world))
		if w == nil {
			return nil, &problemsError{lines: problems.Lines(false)}
		}
		r.world = startPosesOf(w)
	}
	return r, nil
}

// add adds a file. A recorded world that does not load has no start poses.
func (r *recordedRobots) add(f *run.File) {
	starts := r.world
	if starts == nil {
		if recorded, err := f.World(); err == nil && recorded != nil && recorded.File() != "" {
			w, _ := worldfile.Load(recorded.Open, recorded.File())
			starts = startPosesOf(w)
		}
	}
	r.worlds = append(r.worlds, starts)
}

// rename notes the new names of the robots in the file that was added last.
func (r *recordedRobots) rename(robots []run.Robot, name func(string) string) {
	for _, robot := range robots {
		r.renamed[name(robot.Name)] = recordedRobot{robot.Name, r.worlds[len(r.worlds)-1]}
	}
}

// robot returns a robot's settings with its start pose. A renamed robot that has
// no settings under its new name keeps those of its recorded name.
func (r *recordedRobots) robot(name string) config.Robot {
	if known, ok := r.cache.Load(name); ok {
		return known.(config.Robot)
	}
	settings, was := r.settings.Robot(name), r.renamed[name]
	if reflect.ValueOf(settings).IsZero() {
		settings = r.settings.Robot(was.name)
	}
	start := was.world[cmp.Or(settings.Model, was.name)]
	for _, world := range r.worlds {
		start = cmp.Or(start, world[cmp.Or(settings.Model, name)])
	}
	settings.Start = cmp.Or(start, settings.Start)
	r.cache.Store(name, settings)
	return settings
}

// annotate applies its robot's settings to a recorded device.
func (r *recordedRobots) annotate(d *player.Device) *player.Device {
	a := r.robot(d.Robot).Annotate(d.Addr, d.Annotation)
	if a == d.Annotation {
		return d
	}
	changed := *d
	changed.Annotation = a
	return &changed
}

// configure applies the settings to a broker that reads the recordings' replay.
func (r *recordedRobots) configure(s *config.Config) {
	s.Zones, s.Limits.ConditionLength = r.settings.Zones, r.settings.Limits.ConditionLength
	s.Proximity = r.settings.Proximity
	s.Robots = map[string]config.Robot{}
	for _, p := range s.Players {
		for _, name := range p.Names() {
			s.Robots[name] = r.robot(name)
		}
	}
}
