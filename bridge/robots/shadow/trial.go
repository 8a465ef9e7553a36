package shadow

import (
	"slices"

	"callboard/player"
	"callboard/player/iface"
)

// Trial says what resets and placements have done to a robot's next readings at the active (R13).
// The robot's server shows none of it.
type Trial struct {
	Robot       string        `wire:"1"`
	Number      uint32        `wire:"2"` // see player.Annotation.Trial
	IsResetting bool          `wire:"3"`
	OldStalls   []player.Addr `wire:"4"` // the bases whose stall is cleared
	World       WorldTrial    `wire:"5"`
}

// WorldTrial is the active's own state of a world's trials. The readings of a chained broker
// also count the resets of the broker before it.
type WorldTrial struct {
	Name        string  `wire:"1"`
	Number      uint32  `wire:"2"`
	IsResetting bool    `wire:"3"`
	Next        uint32  `wire:"4"` // the trial that the reset will begin
	After       float64 `wire:"5"` // s; the trial begins after this stamp
}

func (*Trial) item() {}

// HasOldStall reports whether the stall of a device is cleared.
func (x *Trial) HasOldStall(a player.Addr) bool { return slices.Contains(x.OldStalls, address(a)) }

// Trial returns the latest that was set. The caller must not change it.
func (t *Trail) Trial() *Trial { return &t.trial }

// SetTrial notes a change, before the first reading that it applies to.
func (t *Trail) SetTrial(x Trial) {
	if x.Number != t.trial.Number {
		for _, d := range t.devices { // State must not bring back the earlier trial
			d.newest = nil
		}
	}
	x.Robot = t.robot
	t.trial = x
	t.note(&x)
}

// followTrial applies to the messages that are tested from now on. With nil, they keep their own annotations.
func (r *Robot) followTrial(x *Trial) {
	r.trial = x
	if x != nil {
		r.trail.SetTrial(*x)
	}
}

// inTrial returns a device with the active's trial. This side learns of that after it has annotated a message.
func (r *Robot) inTrial(k *player.Device) *player.Device {
	if r.trial == nil || k.Annotation.Trial == r.trial.Number && k.Annotation.Resetting == r.trial.IsResetting {
		return k
	}
	marked := *k
	marked.Annotation.Trial = r.trial.Number
	marked.Annotation.Resetting = r.trial.IsResetting
	return &marked
}

// clearOldStall does to a payload what the active has done to its own.
func (r *Robot) clearOldStall(a player.Addr, payload any) {
	if state, is := payload.(*iface.Position2DData); is && r.trial != nil && r.trial.HasOldStall(a) {
		state.Stall = 0
	}
}
