package player

import (
	"math"
	"slices"
)

// Annotation is what Callboard knows about a device beyond Player's protocol:
// from the configuration, a simulator or a recording. It applies to the readings
// that follow it. Recordings keep it, so replay and query agree with the live
// run. The zero value changes nothing. All numbers are finite.
type Annotation struct {
	Simulated bool // the ranges come from a simulator, whatever the driver's name
	Silent    bool // the device is away while the rest of its robot is up
	Published bool // a client supplies the readings, each in one message
	Distinct  bool // of a ranger: by their drivers, none of the robot's lasers and sonars mirrors it
	// Disconnected says that a replay or gateway is within an outage of the device's robot.
	Disconnected bool

	HasMinRange bool
	MinRange    float64 // m; replaces the minimum that the device declares
	HasMount    bool
	Mount       Pose // replaces the mount that the device reports

	InvalidFree bool       // an invalid range means that nothing is in range
	Unreported  Unreported // fields of Player's message that the source does not have
	// Unopened names the robot's other devices that are listed but not open, such as "laser:0 ir:0".
	// A name after ExcludedMark is that of a ranger that is not meant to be opened.
	Unopened string
	// Topic describes a device of InterfaceTopic. Keep the pointer while the description stays the same.
	Topic *Topic
	// Declared is what the robot's settings say about the timing of the readings.
	Declared Declaration
	// Trial counts the resets of the device's world: the first one begins trial 1.
	// A reading whose Trial differs from that of the one before it begins a trial.
	Trial uint32
	// Resetting says that a reset is placing the world's models. The readings belong to no trial.
	Resetting bool
	// ReportsResets says, of a position2d, that its simulator changes Trial at a reset.
	ReportsResets bool
	// HasSimulatorTrial says that Trial and Resetting come from callboard sim, and not from a broker.
	// It is neither passed on nor stored.
	HasSimulatorTrial bool

	// The remaining fields apply to position devices.
	Base       bool       // the device is its robot's base, even if another has a lower index
	Source     PoseSource // of Correction
	Pinned     bool       // Source was configured, so a localizer does not replace it
	Pending    bool       // Source has not answered yet, so the robot has no pose
	Carried    bool       // a broker has decided on Correction and Pending, after a break or a zeroed odometry
	Correction Transform  // the pose of the odometry frame in the world frame
	Ordinal    uint32     // its place among the position models of the world file, from 1; 0: unknown
	// Replayed readings come from a recording, where they arrived Lag s after their timestamps.
	// A broker aligns clocks by that, whatever the speed of the replay. 0: it was not recorded.
	Replayed bool
	Lag      float64
	HasTilt  bool
	Tilt     Tilt // of a position2d whose source is three-dimensional
}

// Tilt is what a position2d lacks of a pose and velocity in space, in m, rad and s.
type Tilt struct{ Z, Roll, Pitch, VZ, VRoll, VPitch float64 }

// Unreported is a set of fields that hold a placeholder instead of a measurement.
type Unreported uint8

// The fields. Recordings store these values.
const (
	UnreportedStall Unreported = 1 << iota
	UnreportedVelocity
	UnreportedTiltRates
	UnreportedSatellites
	UnreportedRanges // of a sonar
	UnreportedMount  // of a scanner or sonar, unless HasMount is set
	UnreportedQueued // of a topic: a newer message may be waiting in a backlog
	UnreportedLost   // of a topic: a newer message may have been lost
)

// PoseSource names where the correction of a robot's odometry comes from. A
// greater source takes precedence by default.
type PoseSource uint8

// The sources of a correction.
const (
	SourceOdometry   PoseSource = iota // no correction
	SourceWorld                        // the start pose in the world file
	SourceLocalize                     // the best hypothesis of the robot's localizer
	SourceSimulation                   // the simulator's true pose
	SourceOrigin                       // the configured origin
)

var sourceNames = []string{"odometry", "world", "localize", "simulation", "origin"}

// String returns the name that conditions see as pose.source.
func (s PoseSource) String() string {
	if int(s) >= len(sourceNames) {
		return "unknown"
	}
	return sourceNames[s]
}

// ParsePoseSource returns the source with a name.
func ParsePoseSource(name string) (PoseSource, bool) {
	i := slices.Index(sourceNames, name)
	return PoseSource(max(i, 0)), i >= 0
}

// stageDriver is the driver name that Stage and our simulator report.
const stageDriver = "stage"

// converters are Player's drivers that republish the ranges of another device.
var converters = []string{
	"rangertolaser", "lasertoranger", "sonartoranger", "laserposeinterpolator", "rangerposeinterpolator",
	"lasercspace", "lasercutter", "laserrescan", "passthrough",
}

// Converts reports whether a driver republishes the ranges of another device.
func Converts(driver string) bool { return slices.Contains(converters, driver) }

// Simulated reports whether the device's readings come from a simulator. For a
// converter, see Resolved.
func (d *Device) Simulated() bool {
	if d.Annotation.Simulated || d.Driver == stageDriver {
		return true
	}
	_, twin := TwinOf(d.Driver)
	return twin
}

// Resolved returns the device's annotation with everything added that follows
// from driver names, so that it also holds where the names are lost, as in a
// replay. robot lists the devices of the same robot.
func (d *Device) Resolved(robot []*Device) Annotation {
	a := d.Annotation
	a.Simulated = d.Simulated() || Converts(d.Driver) && slices.ContainsFunc(robot, (*Device).Simulated)
	a.Distinct = a.Distinct || d.isDistinct(robot)
	if unnamed := (Device{Geometry: d.Geometry, Addr: d.Addr, Annotation: a}); unnamed.Mount() != d.Mount() {
		a.HasMount, a.Mount = true, d.Mount()
	}
	if mount, differs := d.mirroredMount(robot); differs {
		a.HasMount = true
		a.Mount = mount
	}
	return a
}

// defaultMinRange, in m, covers the error codes of Hokuyo scanners, which are
// the ranges from 0 to 19 mm.
const defaultMinRange = 0.02

// MinRange returns the shortest valid range of a scanner in m.
func (d *Device) MinRange() float64 {
	switch {
	case d.Annotation.HasMinRange:
		return d.Annotation.MinRange
	case d.Simulated():
		return 0
	case d.Config != nil && d.Config.MinRange > 0 && !math.IsInf(d.Config.MinRange, 1):
		return d.Config.MinRange
	}
	return defaultMinRange
}

// RangeLimits are the limits of a scanner in m. Max is +Inf if there is none.
type RangeLimits struct{ Min, Max float64 }

// Clean returns the distance that a measured range stands for, and whether the
// range is valid. NaN and ranges below the minimum are invalid and count as the
// maximum. -Inf means "too close" (REP 117) and counts as the minimum.
func (l RangeLimits) Clean(r float64) (distance float64, valid bool) {
	const float32Rounding = 1 - 1e-7 // 0.02 is a little less as a float32
	switch {
	case r >= l.Max:
		return l.Max, true
	case r >= l.Min*float32Rounding:
		return r, true
	case r < -math.MaxFloat64:
		return min(l.Min, l.Max), true
	}
	return l.Max, false
}

// Base returns the base among the devices of a robot: the configured one, else
// the position device with the lowest index. It returns nil if there is none.
func Base(robot []*Device) *Device {
	var base *Device
	for _, d := range robot {
		switch {
		case d.Interf != InterfacePosition2D && d.Interf != InterfacePosition3D:
		case d.Annotation.Base:
			return d
		case base != nil && base.Annotation.Published != d.Annotation.Published:
			if base.Annotation.Published { // it takes no commands
				base = d
			}
		case base == nil || d.Index < base.Index || d.Index == base.Index && d.Interf < base.Interf:
			base = d
		}
	}
	return base
}
