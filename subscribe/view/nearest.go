package view

import "callboard/subscribe/proximity"

// Proximity is the interface name of ticks.
const Proximity = "proximity"

// Nearest is a robot's view of the others at a tick.
type Nearest struct {
	Distance float64 `expr:"distance" unit:"m" doc:"from centre to centre; +Inf if there is no other robot"`
	Robot    string  `expr:"robot" doc:"its name, the first by name in a tie; \"\" if there is none"`
	Bearing  float64 `expr:"bearing" unit:"rad" doc:"its direction from this robot's heading; NaN if there is none"`
	Stamp

	frame *proximity.Frame
	self  int
	index int // of Robot in the frame
}

// NewNearest returns the view of the robot with index self in a frame. Its time is on the
// robot's own clock.
func NewNearest(f *proximity.Frame, self int) Nearest {
	n := Nearest{frame: f, self: self, Stamp: Stamp{Time: float64(f.Time-f.Poses[self].Shift) / 1e6}}
	n.index, n.Distance, n.Bearing = f.NearestIndex(self)
	if n.index >= 0 {
		n.Robot = f.Poses[n.index].Robot
	}
	return n
}

// IndexInFrame returns the index of the nearest robot in the frame.
func (n *Nearest) IndexInFrame() int { return n.index }

// Frame returns the tick's frame and the robot's index in it. The zero value is a lone robot.
func (n *Nearest) Frame() (f *proximity.Frame, self int) {
	if n.frame == nil {
		return proximity.NewFrame(0, make([]proximity.Pose, 1), nil, false), 0
	}
	return n.frame, n.self
}

// AppendTick appends the reading of a proximity notification, in the form of AppendText.
func (n *Nearest) AppendTick(dst []byte) []byte {
	f, self := n.Frame()
	p := &f.Poses[self]
	dst = AppendFloat(append(dst, `{"x":`...), p.X)
	dst = AppendFloat(append(dst, `,"y":`...), p.Y)
	dst = AppendFloat(append(dst, `,"yaw":`...), p.Yaw)
	dst = AppendFloat(append(dst, `,"nearest":{"distance":`...), n.Distance)
	dst = AppendString(append(dst, `,"robot":`...), n.Robot)
	dst = AppendFloat(append(dst, `,"bearing":`...), n.Bearing)
	dst = AppendFloat(append(dst, `},"time":`...), n.Time)
	return append(dst, `,"index":0}`...)
}
