package pilot

import (
	"slices"
	"sync"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/bridge/robots/layout"
	"callboard/player"
	"callboard/player/iface"
)

// armReadings has the latest reading of each arm. It is safe for concurrent use.
type armReadings struct {
	mu     sync.Mutex
	latest map[player.Addr]armReading
}

type armReading struct {
	jointCount int
	moving     []int32
}

// take reports whether other joints exist or move than before.
func (r *armReadings) take(device player.Addr, jointCount int, moving []int32) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	last := r.latest[device]
	hasChanged := last.jointCount != jointCount || !slices.Equal(last.moving, moving)
	if r.latest == nil {
		r.latest = map[player.Addr]armReading{}
	}
	r.latest[device] = armReading{jointCount, append(last.moving[:0], moving...)}
	return hasChanged
}

func (r *armReadings) jointCount(device player.Addr) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.latest[device].jointCount
}

// ObserveArm takes a reading of an actarray or a limb. It shows motions that the robot's record lacks.
func (p *Pilot) ObserveArm(device player.Addr, stamp float64, payload any) {
	moving := make([]int32, 0, motion.MaxArmParts)
	var jointCount int
	switch state := payload.(type) {
	case *iface.ActarrayData:
		jointCount = len(state.Actuators)
		for i, joint := range state.Actuators[:min(jointCount, motion.MaxArmParts)] {
			if joint.State == iface.ActarrayActstateMoving {
				moving = append(moving, int32(i))
			}
		}
	case *iface.LimbData:
		if state.State == iface.LimbStateMoving {
			moving = append(moving, 0)
		}
	default:
		return
	}
	device = layout.Bare(device)
	if p.drive == nil && p.armReadings.take(device, jointCount, moving) {
		p.update(func(m *motion.Machine) {
			m.NameJoints(device, firstJoints(jointCount))
			m.ArmReported(device, moving)
		})
	}
	state, hasJoints := payload.(*iface.ActarrayData)
	if !hasJoints {
		return
	}
	takenAt := p.armClocks.date(device, stamp, time.Now())
	if p.hasBrakingJoints.Load() {
		p.update(func(m *motion.Machine) { m.JointsRead(takenAt, device, state.Actuators) })
	}
}
