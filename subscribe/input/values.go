package input

// values is what an input's latest readings held, as fingerprints.
type values struct {
	latest, previous uint64
	count            int
	repeats          int  // of the latest
	isRepetitive     bool // it has sent a value three times in a row
	hasChanged       bool // with the latest reading
}

// WantsValue reports whether TakeValue can still show anything. A measurement neither repeats nor alternates.
func (in *Input) WantsValue() bool {
	return in.values.count < runMessages || in.values.isRepetitive || in.Switch
}

// TakeValue takes the fingerprint of a reading before Record.Take does, and sets Switch.
func (in *Input) TakeValue(fingerprint uint64) {
	v := &in.values
	v.count++
	v.hasChanged = v.count > 1 && fingerprint != v.latest
	returns := v.count > 2 && fingerprint == v.previous
	if v.count == 1 || v.hasChanged {
		v.previous = v.latest
		v.latest = fingerprint
		v.repeats = 0
	} else {
		v.repeats++
	}
	v.isRepetitive = v.isRepetitive || v.repeats >= 2
	in.Switch = !v.isRepetitive && (in.Switch || returns)
}

// ChangedState reports whether the latest reading is a new state of a button or the like, rather
// than a repeat or a measurement.
func (in *Input) ChangedState() bool {
	return in.Switch || in.values.isRepetitive && in.values.hasChanged
}
