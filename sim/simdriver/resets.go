package simdriver

import (
	"encoding/binary"
	"time"

	"callboard/player"
	"callboard/player/server"
)

// trialMark is what the devices' annotations say of the resets; see player.Annotation.Trial.
type trialMark struct {
	number      uint32
	isResetting bool
}

// resets is the state of the simulation's resets.
type resets struct {
	mark       trialMark // of the latest step
	isTrialDue bool      // a reset has begun since that trial did
	lastsUntil time.Time // a reset ends by itself, because its leader may fail
}

// setResetting takes the value of iface.PropertyResetting.
func (r *resets) setResetting(value []byte) {
	lifetime := time.Duration(binary.LittleEndian.Uint32(value)) * time.Millisecond
	r.lastsUntil = time.Now().Add(lifetime)
	r.isTrialDue = r.isTrialDue || lifetime > 0
}

// markTrial precedes a step, so that all its readings have one mark, on every port.
func (s *Simulation) markTrial() {
	r := &s.resets
	if !r.isTrialDue || !s.reportsResets {
		return
	}
	r.mark.isResetting = time.Now().Before(r.lastsUntil)
	if !r.mark.isResetting {
		r.mark.number++
		r.isTrialDue = false
	}
	for _, bindings := range s.served {
		for _, b := range bindings {
			b.setMark(r.mark)
		}
	}
}

func (b *binding) setMark(mark trialMark) {
	if b.mark != mark {
		b.mark = mark
		b.annotate(b.annotation)
	}
}

// annotate sets the device's annotation, and adds what concerns resets.
func (b *binding) annotate(a player.Annotation) {
	b.annotation = a
	a.ReportsResets = b.simulation.reportsResets && b.addr.Interf == player.InterfacePosition2D
	a.Trial = b.mark.number
	a.Resetting = b.mark.isResetting
	a.HasSimulatorTrial = b.mark != trialMark{}
	server.Annotate(b.pub, b.addr, a)
}
