package config

import (
	"fmt"
	"maps"
	"slices"

	"callboard/internal/problem"

	"github.com/BurntSushi/toml"
)

const (
	// scenarioVersion is the version of the stored format. New keys do not raise it,
	// because earlier releases skip them with a warning.
	scenarioVersion = 1
	// MaxScenario is the largest stored scenario, in bytes.
	MaxScenario = 2 * maxFile
)

// Scenario is the part of a configuration that a recording stores. It has no secrets,
// addresses or paths. Zero values are unset.
type Scenario struct {
	Zones           map[string][][2]float64 // polygons by name, m
	Robots          map[string]Robot        // without Start, which comes from the world
	ConditionLength int                     // characters
	Memory          int64                   // bytes
	Proximity       Proximity
}

// DefaultMemory returns the default of limits.memory on this machine, in bytes.
func DefaultMemory() int64 { return machineMemory() / 2 }

// Scenario returns the scenario keys that c sets. It shares the zones with c.
func (c *Config) Scenario() Scenario {
	s := Scenario{Zones: c.Zones, Robots: map[string]Robot{}, Proximity: c.Proximity}
	if c.Sets("limits.condition_length") || c.Limits.ConditionLength != Default().Limits.ConditionLength {
		s.ConditionLength = c.Limits.ConditionLength
	}
	if c.Sets("limits.memory") || c.Limits.Memory != DefaultMemory() {
		s.Memory = c.Limits.Memory
	}
	maps.Copy(s.Robots, c.Robots)
	for _, p := range c.Players {
		maps.Copy(s.Robots, c.Settings(p))
	}
	for name, r := range s.Robots {
		r.Start = nil
		if s.Robots[name] = r; len(r.keys()) == 0 {
			delete(s.Robots, name)
		}
	}
	return s
}

// Sets reports whether the configuration file has a key, such as "limits.memory".
func (c *Config) Sets(key string) bool {
	from := c.source.originOf(key)
	return from.file != nil && from.file.places[from.key] != place{}
}

// Text returns the scenario in the syntax of a configuration file, with a version key.
func (s Scenario) Text() ([]byte, error) {
	document, limits, proximity, robots := keys{"version": scenarioVersion}, keys{}, keys{}, keys{}
	put(limits, "condition_length", s.ConditionLength)
	put(limits, "memory", s.Memory)
	put(proximity, "tick", s.Proximity.Tick)
	put(proximity, "stale", s.Proximity.Stale)
	put(proximity, "lateness", s.Proximity.Lateness)
	put(proximity, "clock", s.Proximity.Clock)
	for name, r := range s.Robots {
		putTable(robots, name, r.keys())
	}
	putTable(document, "limits", limits)
	putTable(document, "proximity", proximity)
	putTable(document, "robot", robots)
	putTable(document, "zones", s.Zones)
	text, err := toml.Marshal(document)
	if err == nil && len(text) > MaxScenario {
		err = fmt.Errorf("the scenario has %d bytes; expected at most %d", len(text), MaxScenario)
	}
	return text, err
}

// keys is a TOML table that is being written.
type keys map[string]any

func put[T comparable](k keys, key string, v T) {
	if v != *new(T) {
		k[key] = v
	}
}

func putTable[V any](k keys, key string, table map[string]V) {
	if len(table) > 0 {
		k[key] = table
	}
}

// keys returns the keys of a [robot.NAME] table that are set.
func (r Robot) keys() keys {
	k, devices := keys{}, keys{}
	if r.Origin != nil {
		k["origin"] = r.Origin
	}
	put(k, "base", r.Base)
	put(k, "pose_source", r.PoseSource)
	put(k, "pose_topic", r.PoseTopic)
	put(k, "zeroed_odometry", r.ZeroedOdometry)
	put(k, "model", r.Model)
	put(k, "command_timeout", r.CommandTimeout)
	put(k, "max_speed", r.MaxSpeed)
	put(k, "max_turn_rate", r.MaxTurnRate)
	put(k, "motor_power", r.MotorPower)
	for name, d := range r.Devices {
		device := d.Timing.keys()
		put(device, "min_range", d.MinRange)
		put(device, "invalid", d.Invalid)
		if d.Mount != nil {
			device["mount"] = d.Mount
		}
		putTable(devices, name, device)
	}
	putTable(k, "device", devices)
	put(k, "published", r.Published)
	topics := keys{}
	for name, timing := range r.Topics {
		putTable(topics, name, timing.keys())
	}
	putTable(k, "topic", topics)
	return k
}

func (t Timing) keys() keys {
	k := keys{}
	put(k, "events", t.Events)
	put(k, "period", t.Period)
	put(k, "clock", t.Clock)
	return k
}

// ParseScenario reads the result of Scenario.Text, and validates it like a configuration.
// It opens no files. Unknown keys are warnings, because a later release may have written
// them. The scenario may be used if the list has no error.
func ParseScenario(name string, text []byte) (Scenario, problem.List) {
	if len(text) > MaxScenario {
		return Scenario{}, problem.List{{Place: problem.Place{File: name}, Message: fmt.Sprintf("has %d bytes; expected at most %d", len(text), MaxScenario)}}
	}
	c, problems := decode(name, string(text), (*reader).scenario)
	if problems.Err() == nil {
		if c.Limits.Memory == 0 {
			c.Limits.Memory = max(DefaultMemory(), minMemory)
		}
		problems = append(problems, dropCrossedZones(c.Zones)...)
		k := &checks{c: c}
		k.limits()
		k.robotTables()
		k.zones()
		k.proximity()
		problems = slices.Concat(problems, k.problems[:min(len(k.problems), maxProblems)])
	}
	for i := range problems {
		problems[i].File = name // also for a key that is missing
	}
	return c.Scenario(), problems
}

func (r *reader) scenario(t *table, c *Config) {
	r.lenient = true
	var version int
	switch t.integer("version", &version); {
	case version > scenarioVersion:
		r.warn("version", fmt.Sprintf("is %d, but this release reads version %d; upgrade Callboard if results differ", version, scenarioVersion))
	case version < 1 && len(r.problems) == 0:
		r.problem("version", "is missing or less than 1; expected %d", scenarioVersion)
	}
	t.sub("limits", func(t *table) {
		t.integer("condition_length", &c.Limits.ConditionLength)
		t.size("memory", &c.Limits.Memory)
	})
	r.scenarioTables(t, c)
}

// scenarioTables reads the tables that a configuration and a stored scenario share.
func (r *reader) scenarioTables(t *table, c *Config) {
	t.sub("robot", func(t *table) { c.Robots = byName(t, (*table).robot) })
	t.sub("zones", func(t *table) { c.Zones = r.zones(t) })
	t.sub("proximity", c.Proximity.read)
}
