package view

// Trial returns the robot's player.Annotation.Trial, as of its latest reading.
func (r *Robot) Trial() uint32 { return r.trial }

// IsResetting reports whether the latest reading of the base is from between two trials.
func (r *Robot) IsResetting() bool {
	return r.Positions() > 0 && r.byKind[KindPosition][r.base].isBetweenTrials
}

// followTrial precedes a reading whose Trial differs from its device's last, and reports whether it
// begins a trial. A return to 0 begins none, because it follows the restart of a broker.
func (r *Robot) followTrial(v *device) (begins bool) {
	v.trial = v.dev.Annotation.Trial
	begins = v.trial != r.trial && v.trial != 0 && r.have != 0
	r.trial = v.trial
	if begins {
		r.dropEarlierTrial(v)
	}
	return begins
}

// dropEarlierTrial withdraws the readings that may be from before the jump. Those of the reset's last
// step stay until their successors arrive, so that a limit on two inputs is not blind in between.
func (r *Robot) dropEarlierTrial(first *device) {
	r.have = 0
	for _, v := range r.sorted {
		if !v.dev.Annotation.Published {
			v.previous = nil
			if v == first || !v.isBetweenTrials || v.time < first.time {
				v.latest = nil
			}
		}
		if v.latest != nil {
			r.have |= v.kind.Set()
		}
	}
	r.changes++
}
