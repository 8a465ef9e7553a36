// Package scenario resolves what a command needs to judge readings: the world, zones,
// robot settings, limits and proximity settings.
//
// For each key, the first of these that sets it wins: flags, the configuration file, the
// bundled world, the recordings, the default.
package scenario

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"callboard/bridge/config"
	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/scenarios/bundled"
	"callboard/internal/concurrent"
	"callboard/internal/problem"
	"callboard/player"
	"callboard/sim/worldfile"
	"callboard/subscribe"
)

// Files are the paths of configuration files that are merged.
type Files []string

// String names the merged configuration in messages.
func (f Files) String() string { return strings.Join(f, " + ") }

// Inputs are the sources of a scenario. All are optional.
type Inputs struct {
	ConfigFiles   Files
	Flags         func(*config.Config) // changes the configuration before it is validated
	World         string               // see LoadNamedWorld
	Loaded        *worldfile.World     // World, if the caller has loaded it
	Open          worldfile.Open       // reads worlds, PlayerConfigs and the files that they name; default ReadFile
	PlayerConfigs []string             // Player configuration files to store with the world
	Recordings    []Recording
	// OtherRobots says that the rules apply to other robots than those of the configuration's
	// Player servers, so the caller checks config.Config.UnusedRules.
	OtherRobots bool
	Cache       *Cache // nil: all files are read again
}

// Recording is an open recording.
type Recording struct {
	File   *recording.File
	Robots []recording.Robot   // as recorded; required if Name is set
	Name   func(string) string // returns a robot's new name; nil: not renamed
}

// Scenario is the result of Resolve. Its methods are safe for concurrent use.
type Scenario struct {
	Config   *config.Config   // with the resolved zones, limits and proximity settings; see Robot for robots
	World    *worldfile.World // Inputs.World, or else the first recorded world; nil if there is none
	Name     string           // of World, as conditions see it
	Warnings problem.List
	Open     worldfile.Open // see Inputs.Open; never nil

	worldFile     string
	parameters    recording.Parameters // of World, and of the worlds of Player configurations
	playerConfigs []string
	settings      config.Scenario          // the keys that an input sets
	starts        startPoses               // of Inputs.World; nil: each recording's world applies
	recordedFiles *recording.World         // of the recording that World comes from, or else the first
	recorded      []startPoses             // one for each recording
	logStarts     map[string]*config.Start // see addLogStarts; by the robots' new names
	renamed       map[string]recordedRobot
	inherited     map[string]config.Robot // the recordings' settings, by the robots' new names
	robots        concurrent.Map          // name → config.Robot
}

// recordedRobot is a robot as its recording knows it.
type recordedRobot struct {
	name  string
	world startPoses
}

// Error lists the problems of the inputs, warnings included.
type Error struct{ Problems problem.List }

func (e *Error) Error() string { return e.Problems.Err().Error() }

// Resolve reads and combines the inputs. Its error is an *Error.
func Resolve(in Inputs) (*Scenario, error) {
	s := &Scenario{worldFile: in.World, playerConfigs: in.PlayerConfigs, Open: ReadFile}
	if in.Open != nil {
		s.Open = in.Open
	}
	cache := cmp.Or(in.Cache, &Cache{})
	var problems problem.List
	if in.World != "" {
		switch {
		case in.Loaded != nil:
			s.World = in.Loaded
		case in.Open != nil:
			s.World, problems = loadNamedWorld(in.Open, in.World)
		default:
			s.World, problems = cache.world(in.World)
		}
		if s.World != nil && IsPlayerConfig(in.World) {
			s.worldFile = s.World.File
		}
		s.Name, s.starts = WorldName(s.worldFile), startPosesOf(s.World)
		s.noteParameters(s.Name, s.World)
	}
	settings, more := cache.configuration(in.ConfigFiles, s.flags(in.Flags))
	if len(in.ConfigFiles) > 0 || in.Flags != nil { // the defaults can fail only on a broker's keys
		problems = slices.Concat(problems, more)
	}
	if in.OtherRobots {
		problems = WithoutUnusedRules(problems)
	}
	if problems.Err() != nil {
		return nil, &Error{problems}
	}
	s.Config = settings
	s.Config.Zones = bundled.WithZones(in.World, s.Config.Zones)
	problems = slices.Concat(problems, s.addStartPoses())
	s.settings = s.Config.Scenario()
	if problems = slices.Concat(problems, s.addRecordings(in.Recordings, cache), s.Config.CheckConditions()); problems.Err() != nil {
		return nil, &Error{problems}
	}
	s.Warnings = slices.Concat(problems, s.addLogStarts(in), s.unusedPoseTopics(in))
	return s, nil
}

// flags extends a command's flags: Player servers that name no world are in the
// scenario's.
func (s *Scenario) flags(given func(*config.Config)) func(*config.Config) {
	if given == nil {
		return nil
	}
	return func(c *config.Config) {
		given(c)
		for i := range c.Players {
			if p := &c.Players[i]; p.World == "" && p.CFG == "" {
				p.World = s.Name
			}
		}
		for i := range c.ROS {
			c.ROS[i].World = cmp.Or(c.ROS[i].World, s.Name)
		}
	}
}

// Matching returns the configuration of a matcher.
func (s *Scenario) Matching() subscribe.Config {
	c := s.Config
	return subscribe.Config{Zones: c.Zones, ConditionLength: c.Limits.ConditionLength, HistoryMemory: c.Limits.History(), Proximity: c.Proximity.StageFor(s.published())}
}

// published returns the robots that the configuration or a recording declares as published.
func (s *Scenario) published() map[string]config.Robot {
	all := map[string]config.Robot{}
	for _, declared := range []map[string]config.Robot{s.Config.Robots, s.inherited} {
		for name, r := range declared {
			if r.Published {
				all[name] = s.Robot(name)
			}
		}
	}
	return all
}

// Robot returns a robot's settings with its start pose. A renamed robot that has no
// settings under its new name keeps those of its recorded name.
func (s *Scenario) Robot(name string) config.Robot {
	if known, ok := s.robots.Load(name); ok {
		return known.(config.Robot)
	}
	r := s.resolveRobot(name)
	s.robots.Store(name, r)
	return r
}

func (s *Scenario) resolveRobot(name string) config.Robot {
	r, was := s.Config.Robot(name), s.renamed[name]
	if reflect.ValueOf(r).IsZero() {
		r = s.Config.Robot(was.name)
	}
	r = inherit(r, s.inherited[name])
	start := was.world[cmp.Or(r.Model, was.name)]
	for _, world := range s.recorded {
		start = cmp.Or(start, world[cmp.Or(r.Model, name)])
	}
	r.Start = cmp.Or(start, r.Start, s.starts[cmp.Or(r.Model, name)])
	if r.Model == "" {
		r.Start = cmp.Or(r.Start, s.logStarts[name])
	}
	return r
}

// Annotate applies its robot's settings to a device. It does not modify d.
func (s *Scenario) Annotate(d *player.Device) *player.Device {
	a := s.Robot(d.Robot).Annotate(d.Addr, d.Annotation)
	if a == d.Annotation {
		return d
	}
	changed := *d
	changed.Annotation = a
	return &changed
}

// Configure applies the scenario to a broker whose Player servers replay the recordings.
func (s *Scenario) Configure(c *config.Config) {
	c.Zones, c.Limits, c.Proximity = maps.Clone(s.Config.Zones), s.Config.Limits, s.Config.Proximity
	c.Robots = s.published()
	for _, name := range c.RobotNames() {
		r := s.Robot(name)
		r.MotorPower = nil // a replay has no motors
		c.Robots[name] = r
	}
}
