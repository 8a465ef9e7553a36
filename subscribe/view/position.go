package view

import (
	"math"

	"callboard/player"
	"callboard/player/iface"
)

// Position is where a robot believes to be and how fast it goes, in its own
// frame: of a position2d, or of a position3d, which alone tells what is not in
// the plane.
type Position struct {
	X      float64 `expr:"x" unit:"m" doc:"position"`
	Y      float64 `expr:"y" unit:"m" doc:"position"`
	Yaw    float64 `expr:"yaw" unit:"rad" doc:"heading"`
	VX     float64 `expr:"vx" unit:"m/s" doc:"forward speed"`
	VY     float64 `expr:"vy" unit:"m/s" doc:"speed to the left"`
	VYaw   float64 `expr:"vyaw" unit:"rad/s" doc:"angular velocity"`
	Speed  float64 `expr:"speed" unit:"m/s" doc:"magnitude of the velocity"`
	Stall  bool    `expr:"stall" doc:"the motors are stalled"`
	Z      float64 `expr:"z" unit:"m" doc:"height; this and the next five attributes are 0 for a position2d" when:"spatial"`
	Roll   float64 `expr:"roll" unit:"rad" doc:"tilt to the right" when:"spatial"`
	Pitch  float64 `expr:"pitch" unit:"rad" doc:"forward tilt" when:"spatial"`
	VZ     float64 `expr:"vz" unit:"m/s" doc:"upward speed" when:"spatial"`
	VRoll  float64 `expr:"vroll" unit:"rad/s" doc:"roll rate" when:"spatial"`
	VPitch float64 `expr:"vpitch" unit:"rad/s" doc:"pitch rate" when:"spatial"`
	Stamp

	spatial    bool // of a position3d, or tilted
	planar     bool // the source has no third dimension
	unreported player.Unreported

	pose      Pose
	corrected bool // pose differs from X, Y and Yaw
	pending   bool // pose is not known
	lost      bool // see Lost
}

// read takes the state of a position2d or position3d.
func (p *Position) read(m player.Reading, _ View) bool {
	switch d := m.Payload.(type) {
	case *iface.Position2DData:
		*p = Position{
			X: d.Pos.Px, Y: d.Pos.Py, Yaw: d.Pos.Pa, VX: d.Vel.Px, VY: d.Vel.Py, VYaw: d.Vel.Pa,
			Speed: math.Hypot(d.Vel.Px, d.Vel.Py), Stall: d.Stall != 0,
		}
		if m.Device != nil {
			p.takeAnnotation(&m.Device.Annotation)
		}
	case *iface.Position3DData:
		*p = Position{
			X: d.Pos.Px, Y: d.Pos.Py, Z: d.Pos.Pz, Roll: d.Pos.Proll, Pitch: d.Pos.Ppitch, Yaw: d.Pos.Pyaw,
			VX: d.Vel.Px, VY: d.Vel.Py, VZ: d.Vel.Pz, VRoll: d.Vel.Proll, VPitch: d.Vel.Ppitch, VYaw: d.Vel.Pyaw,
			Speed: length(d.Vel.Px, d.Vel.Py, d.Vel.Pz), Stall: d.Stall != 0, spatial: true,
		}
	default:
		return false
	}
	return true
}

// takeAnnotation adds what the message of a position2d cannot hold.
func (p *Position) takeAnnotation(a *player.Annotation) {
	p.unreported = a.Unreported
	p.planar = !a.HasTilt
	if p.planar || a.Tilt == (player.Tilt{}) {
		return
	}
	p.spatial = true
	p.Z = a.Tilt.Z
	p.Roll = a.Tilt.Roll
	p.Pitch = a.Tilt.Pitch
	p.VZ = a.Tilt.VZ
	p.VRoll = a.Tilt.VRoll
	p.VPitch = a.Tilt.VPitch
}

// length is that of a vector.
func length(x, y, z float64) float64 { return math.Hypot(math.Hypot(x, y), z) }

// Distance returns the distance to a point of the plane, in m.
func (p *Position) Distance(x, y float64) float64 { return math.Hypot(p.X-x, p.Y-y) }

// Moves reports whether the base reports any velocity in the plane.
func (p *Position) Moves() bool { return p.VX != 0 || p.VY != 0 || p.VYaw != 0 }
