package subscribe

// Meter measures what each key's subscriptions cost a session. The session divides its work into
// laps: one value, condition, sample or notification each. The meter has the clock.
type Meter interface {
	// Start begins a lap. The work before it is no key's.
	Start()
	// Lap ends a lap and begins the next. It reports whether the meter wants a Charge for it.
	Lap() bool
	// Charge takes the keys of the subscriptions that share the latest lap, one for each, valid during
	// the call. It may call Session.Skip.
	Charge(payers []Key)
	// SetInstalling reports whether the next laps are the first tests of new subscriptions. An update is not new.
	SetInstalling(isInstalling bool)
}

// workload measures what each key's subscriptions cost on one robot, and knows which are skipped.
type workload struct {
	meter Meter // nil: the work is not measured
	skipping
	payers []Key // see charge
}

// SetMeter sets who measures the session's work; nil is nobody.
func (s *Session) SetMeter(m Meter) { s.load.meter = m }

// ServeSeveralKeys reports whether more than one key that is not skipped may wait for the readings of
// some sessions. It assumes so if they take part in ticks, or have too many subscriptions to tell quickly.
func ServeSeveralKeys(sessions []*Session) bool {
	const maxVisits = 20_000
	var first *entry
	visits := 0
	for _, s := range sessions {
		if s.ticker != nil {
			return true
		}
		isOfFirstKey := func(e *entry) bool {
			visits++
			if first == nil && !s.load.skips(e) {
				first = e
			}
			return visits < maxVisits && (s.load.skips(e) || e.key == first.key)
		}
		for _, ofKind := range &s.index.byKind {
			for _, index := range ofKind {
				if !index.all(isOfFirstKey) {
					return true
				}
			}
		}
	}
	return false
}

// maxPayers bounds the work of a charge. More subscriptions are represented by that many.
const maxPayers = 64

// entrySource passes entries to yield until that returns false, and reports whether it never has.
type entrySource func(yield func(*entry) bool) bool

func (w *workload) startLap() {
	if w.meter != nil {
		w.meter.Start()
	}
}

func (w *workload) setInstalling(isInstalling bool) {
	if w.meter != nil {
		w.meter.SetInstalling(isInstalling)
	}
}

// isLapDue ends a lap, and reports whether it is to be charged.
func (w *workload) isLapDue() bool { return w.meter != nil && w.meter.Lap() }

func (w *workload) lapEntry(e *entry) {
	if w.meter != nil {
		w.endEntryLap(e)
	}
}

func (w *workload) lapGroup(g *group) {
	if w.meter != nil {
		w.endGroupLap(g)
	}
}

func (w *workload) endEntryLap(e *entry) {
	if w.meter.Lap() {
		w.charge(entries{one: e}.all)
	}
}

func (w *workload) endGroupLap(g *group) {
	if w.meter.Lap() {
		w.charge(g.all)
	}
}

// chargeValue has a copy of the value, so that only a charge moves one to the heap.
func (w *workload) chargeValue(v valued) { w.charge(v.all) }

// charge charges the latest lap to the entries that are not skipped.
func (w *workload) charge(all entrySource) {
	w.payers = w.payers[:0]
	all(func(e *entry) bool {
		if !w.skips(e) {
			w.payers = append(w.payers, e.key)
		}
		return len(w.payers) < maxPayers
	})
	w.meter.Charge(w.payers)
}

// sample is an entrySource of evenly spaced entries that the reading has matched.
func (f foundList) sample(yield func(*entry) bool) bool {
	for i := 0; i < len(f); i += 1 + len(f)/maxPayers {
		if !yield(f[i].entry) {
			return false
		}
	}
	return true
}
