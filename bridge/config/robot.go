package config

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"callboard/player"
)

// Robot holds the settings of one robot: a [robot.NAME] table, or the same keys
// in its [[player]]. The zero value changes nothing.
type Robot struct {
	Origin     []float64         `json:"origin,omitempty"`      // x, y, yaw of the odometry frame in the world, in m and rad
	Base       string            `json:"base,omitempty"`        // such as "position2d:1"; default: the position device with the lowest index
	PoseSource string            `json:"pose_source,omitempty"` // a name of player.PoseSource; default: the first that is available
	PoseTopic  string            `json:"pose_topic,omitempty"`  // the ROS topic that gives its pose; default: Stage's ground truth, or else tf
	Model      string            `json:"model,omitempty"`       // its model in Stage and in the world file; default: the robot's name
	Devices    map[string]Device `json:"device,omitempty"`      // by address ("ranger:0") or by interface ("ranger")
	Start      *Start            `json:"start,omitempty"`       // from the world file; nil if that is not known
	Topics     map[string]Timing `json:"topic,omitempty"`       // by relative or absolute name
	Published  bool              `json:"published,omitempty"`   // a program publishes it; it is a member from the start
	// ZeroedOdometry is "origin" or "continue". Default: the pose is then unknown, if there is an Origin or a limit reads it.
	ZeroedOdometry string `json:"zeroed_odometry,omitempty"`
	Driving
}

// Device holds the settings of one device.
type Device struct {
	MinRange *float64  `json:"min_range,omitempty"` // m; shorter ranges are invalid
	Mount    []float64 `json:"mount,omitempty"`     // x, y, yaw or x, y, z, roll, pitch, yaw, in m and rad
	Invalid  string    `json:"invalid,omitempty"`   // what an invalid range means: "unseen" (default) or "free"
	Timing
}

// Start is what a world file says about a robot's odometry.
type Start struct {
	Origin [3]float64 `json:"origin"`        // x, y, yaw of the odometry frame in the world, in m and rad
	GPS    bool       `json:"gps,omitempty"` // the odometry is the true pose, so Origin is zero
	// Ordinal is the place of the model among the position models of the file, from 1.
	Ordinal uint32 `json:"ordinal,omitempty"`

	// A reset restores these. They are not stored, because each broker reads the world file.
	Pose     player.Transform `json:"-"` // in the frame of the model's parent
	Odometry player.Transform `json:"-"`
	World    *StartWorld      `json:"-"` // nil: Pose and Odometry are not known

	Interval time.Duration `json:"-"` // the longest update_interval of the model and its parts
	// Intervals has that of its own model for each device of the driver "stage", by interface and index.
	Intervals map[player.Addr]time.Duration `json:"-"`
}

// StageDevice is a device of the driver "stage".
type StageDevice struct {
	Addr  player.Addr // its interface and index on the robot's port
	Model string      // that its section names
}

// StartWorld lists the top-level models of a world file.
type StartWorld struct{ Models []StartModel }

// StartModel is a top-level model, with its pose in the world file.
type StartModel struct {
	Name    string
	Pose    player.Transform
	IsRobot bool // it is a position model
}

// Robot returns the settings of a robot, wherever the configuration has them.
func (c *Config) Robot(name string) Robot {
	for _, p := range c.Players {
		if r, ok := p.Settings[name]; ok || p.Driving != (Driving{}) && slices.Contains(p.Names(), name) {
			return Robot{Driving: p.Driving}.with(r).with(c.Robots[name])
		}
	}
	return c.Robots[name]
}

// Settings returns the settings of all robots of a Player server, which need not
// be one of c.Players. Keys in [robot.NAME] take precedence over the server's.
func (c *Config) Settings(p Player) map[string]Robot {
	all := map[string]Robot{}
	for _, name := range p.Names() {
		all[name] = Robot{Driving: p.Driving}.with(p.Settings[name]).with(c.Robots[name])
	}
	return all
}

// with returns r with the keys that are set in over replaced.
func (r Robot) with(over Robot) Robot {
	if over.Origin != nil {
		r.Origin = over.Origin
	}
	r.Base, r.PoseSource = cmp.Or(over.Base, r.Base), cmp.Or(over.PoseSource, r.PoseSource)
	r.PoseTopic = cmp.Or(over.PoseTopic, r.PoseTopic)
	r.ZeroedOdometry = cmp.Or(over.ZeroedOdometry, r.ZeroedOdometry)
	r.Model, r.Start = cmp.Or(over.Model, r.Model), cmp.Or(over.Start, r.Start)
	r.Driving = r.Driving.with(over.Driving)
	r.Published = r.Published || over.Published
	r.Topics = mergeTopics(r.Topics, over.Topics)
	if len(over.Devices) > 0 {
		devices := maps.Clone(over.Devices)
		for name, d := range r.Devices {
			devices[name] = d.with(devices[name])
		}
		r.Devices = devices
	}
	return r
}

func (d Device) with(over Device) Device {
	d.MinRange = cmp.Or(over.MinRange, d.MinRange)
	d.Invalid = cmp.Or(over.Invalid, d.Invalid)
	d.Timing = d.Timing.with(over.Timing)
	if over.Mount != nil {
		d.Mount = over.Mount
	}
	return d
}

// Annotate applies the settings to a, which is what a server, a simulator or a
// recording says about one of the robot's devices.
func (r Robot) Annotate(device player.Addr, a player.Annotation) player.Annotation {
	if len(r.Devices) > 0 {
		a = r.Devices[device.Interf.String()].with(r.Devices[device.String()]).annotate(a)
	}
	if len(r.Topics) > 0 && a.Topic != nil {
		a.Declared = a.Declared.With(r.topicTiming(a.Topic).declaration())
	}
	if !isPosition(device.Interf) {
		return a
	}
	if r.Base != "" {
		a.Base = r.Base == device.String()
	}
	if r.Start != nil {
		a.Ordinal = cmp.Or(a.Ordinal, r.Start.Ordinal)
	}
	return r.correct(a)
}

func isPosition(i player.Interface) bool {
	return i == player.InterfacePosition2D || i == player.InterfacePosition3D
}

func (d Device) annotate(a player.Annotation) player.Annotation {
	a.Declared = a.Declared.With(d.declaration())
	if d.MinRange != nil {
		a.HasMinRange, a.MinRange = true, *d.MinRange
	}
	if d.Invalid != "" {
		a.InvalidFree = d.Invalid == "free"
	}
	switch m := d.Mount; len(m) {
	case 3:
		a.HasMount, a.Mount = true, player.Pose{X: m[0], Y: m[1], Yaw: m[2]}
	case 6:
		a.HasMount, a.Mount = true, player.Pose{X: m[0], Y: m[1], Z: m[2], Roll: m[3], Pitch: m[4], Yaw: m[5]}
	}
	return a
}

// correct chooses the correction. While a configured source is not available, the
// robot has no pose.
func (r Robot) correct(a player.Annotation) player.Annotation {
	want, pinned := player.ParsePoseSource(r.PoseSource)
	use := func(source player.PoseSource, t [3]float64) {
		if a.Carried && a.Source == source { // t is where the odometry began before it was zeroed
			return
		}
		a.Carried = false
		a.Source, a.Pinned, a.Pending = source, pinned && source == want, false
		a.Correction = player.Transform{X: t[0], Y: t[1], Yaw: t[2]}
	}
	switch {
	case pinned && want == player.SourceWorld && r.Start != nil:
		use(want, r.Start.Origin)
	case pinned && want == a.Source && want != player.SourceOrigin:
		a.Pinned = true
	case pinned && want != player.SourceOrigin:
		use(want, [3]float64{})
		a.Pending = want != player.SourceOdometry // a localizer's readings end that
	case len(r.Origin) == 3:
		use(player.SourceOrigin, [3]float64(r.Origin))
	case r.Start != nil && a.Source == player.SourceOdometry && !a.Pinned:
		use(player.SourceWorld, r.Start.Origin)
	}
	return a
}

// FollowsZeroing reports whether the settings say where the robot's odometry starts. A zeroing
// elsewhere would then give it a wrong pose.
func (r Robot) FollowsZeroing() bool { return len(r.Origin) > 0 || r.ZeroedOdometry != "" }
