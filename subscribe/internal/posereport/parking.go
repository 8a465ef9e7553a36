package posereport

import (
	"sync/atomic"

	"callboard/player/input"
	"callboard/subscribe/internal/health"
	"callboard/subscribe/view"
)

// Parking decides whether a robot that stands may stop reporting its pose. Its fields are set from
// other goroutines.
type Parking struct {
	toMove    atomic.Bool // it was told to move; no stop has followed, and no reading has shown the motion
	sincePose atomic.Bool // it was told to move since the latest pose, even if it has been stopped
}

// Command takes a motion that was sent to the robot, or with false a stop.
func (p *Parking) Command(motion bool) {
	p.toMove.Store(motion)
	if motion {
		p.sincePose.Store(true)
	}
}

// NoteMotion takes a new reading of the base.
func (p *Parking) NoteMotion(position *view.Position) {
	clearFlag(&p.sincePose)
	if moves(position) {
		clearFlag(&p.toMove)
	}
}

func moves(p *view.Position) bool { return p.VX != 0 || p.VY != 0 || p.VYaw != 0 }

// parks reports whether a reading of the base keeps the robot placed until the next one.
func (p *Parking) parks(robot *view.Robot, a *view.Arrival) bool {
	if moves(a.Now.Position) {
		return false
	}
	base := robot.BaseInput()
	expectedAgain := base.Declared.IsStream() || a.Device.Annotation.Published && base.IsStream()
	commanded := p.toMove.Load() || p.sincePose.Load()
	return !commanded && !expectedAgain && !hasStaleBase(robot)
}

func hasStaleBase(robot *view.Robot) bool {
	expiry := robot.Inputs().Expiry(robot.BaseInput(), input.Need{First: health.FirstTimeout})
	return !expiry.Current() && expiry.Fault == input.Stale
}

// clearFlag returns a flag's value and clears it. It avoids a write for each reading.
func clearFlag(flag *atomic.Bool) bool { return flag.Load() && flag.Swap(false) }
