package callboard

import "encoding/json"

// Pose is a place in the world frame.
type Pose struct {
	X   float64 `json:"x"`   // m
	Y   float64 `json:"y"`   // m
	Yaw float64 `json:"yaw"` // rad
	// Source names where the correction of the odometry comes from. It is empty
	// if the pose equals the odometry.
	Source string `json:"source"`
}

// Pose returns a position reading in the world frame. It returns false for other
// readings, and while the robot's pose source has not answered. The reading of a
// device other than the robot's base is not corrected.
func (n *Notification) Pose() (Pose, bool) {
	p, ok := n.Position()
	reading := struct{ Pose *Pose }{&Pose{X: p.X, Y: p.Y, Yaw: p.Yaw}} // null clears it
	if !ok || json.Unmarshal(n.Reading, &reading) != nil || reading.Pose == nil {
		return Pose{}, false
	}
	return *reading.Pose, true
}
