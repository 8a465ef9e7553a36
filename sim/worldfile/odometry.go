package worldfile

// OdometryOrigin returns the world pose at which a model's odometry is zero: its
// localization_origin, or else its start pose. It does not apply to gps localization.
func (m *Model) OdometryOrigin() Pose {
	if m.Position != nil && m.Position.Origin != nil {
		return *m.Position.Origin
	}
	return m.Global()
}

// StartOdometry returns the pose that a position model reports at the start.
func (m *Model) StartOdometry() Pose {
	switch {
	case !m.Position.Odometry:
		return m.Global()
	case m.Position.Origin == nil:
		return Pose{}
	}
	return m.Position.Origin.Sub(m.Global())
}
