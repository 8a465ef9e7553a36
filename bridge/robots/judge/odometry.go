package judge

import (
	"math"

	"callboard/subscribe/view"
)

// Odometry is the measured velocity of a robot's base.
type Odometry struct {
	Linear  [3]float64 // m/s: forward, left, up
	Angular [3]float64 // rad/s: roll, pitch, yaw
	At      float64    // s, on the clock of MonitorConfig.Changed
	Until   float64    // s; it is current until then
}

// baseReading is the latest reading of the base.
type baseReading struct {
	Odometry
	source     view.Source
	connection int
	valid      bool
}

var velocityNeed, _ = view.FieldNeed(view.KindPosition, "speed")

func (m *Monitor) recordOdometry(a *view.Arrival) {
	p := a.Now.Position
	b := &m.base
	b.Linear = [3]float64{p.VX, p.VY, p.VZ}
	b.Angular = [3]float64{p.VRoll, p.VPitch, p.VYaw}
	b.At = m.now.shown
	b.source = view.Source{Name: a.Name, Interface: a.Interface, Kind: a.Kind.String()}
	b.connection = m.connection
	sum := p.X + p.Y + p.Yaw + p.VX + p.VY + p.VZ + p.VRoll + p.VPitch + p.VYaw
	b.valid = velocityNeed.Check(&a.Now) == view.Valid && !math.IsNaN(sum) && !math.IsInf(sum, 0)
}

// Odometry returns the base's latest velocity. It reports false if that is missing, invalid, or
// not current by the timeouts of a rule.
func (m *Monitor) Odometry(rule int) (Odometry, bool) {
	if !m.up || !m.base.valid || m.base.connection != m.connection {
		return Odometry{}, false
	}
	record := m.session.Inputs()
	in := record.Find(m.base.source.Name)
	if in == nil {
		return Odometry{}, false
	}
	expiry := record.Expiry(in, m.need(&m.watches[rule], m.base.source))
	odometry := m.base.Odometry
	odometry.Until = m.now.shown + expiry.Left
	return odometry, expiry.Current()
}
