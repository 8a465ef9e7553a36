package input

// maxExcuses is how many a record keeps. A reading from before them all is long out of date.
const maxExcuses = 32

// excuse is time that round trips have shown a real robot's clock to have lost.
type excuse struct {
	after   float64 // the running time at which the newest reading before it was taken
	seconds float64
}

// excuseLoss takes lost seconds out of the running time. The newest reading was taken at a running time.
func (r *Record) excuseLoss(seconds, taken float64) {
	r.lost += seconds
	r.now.running = r.now.arrival - r.lost
	if r.Server != RealServer {
		return
	}
	if last := len(r.excuses) - 1; last >= 0 && r.excuses[last].after == taken {
		r.excuses[last].seconds += seconds
		return
	}
	if len(r.excuses) == maxExcuses {
		r.excuses = append(r.excuses[:0], r.excuses[1:]...)
	}
	r.excuses = append(r.excuses, excuse{taken, seconds})
}

// excusedSince returns the time that a real robot's clock has lost since a reading was taken.
// The robot has moved meanwhile, so the reading is that much older than its stamp shows.
func (r *Record) excusedSince(taken float64, wasLate bool) (seconds float64) {
	blur := suspectDelay / 2 // readings that were taken less far apart may have the same stamp
	if wasLate {
		blur = minStepForward // and a smaller step goes unnoticed
	}
	for i := len(r.excuses) - 1; i >= 0 && r.excuses[i].after > taken-blur; i-- {
		seconds += r.excuses[i].seconds
	}
	return seconds
}
