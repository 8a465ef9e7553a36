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
}

// SetMeter sets who measures the session's work; nil is nobody.
func (s *Session) SetMeter(m Meter) { s.meter = m }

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
			if first == nil && !s.skips(e) {
				first = e
			}
			return visits < maxVisits && (s.skips(e) || e.key == first.key)
		}
		for _, ofKind := range &s.indexes {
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

func (s *Session) startLap() {
	if s.meter != nil {
		s.meter.Start()
	}
}

// isLapDue ends a lap, and reports whether it is to be charged.
func (s *Session) isLapDue() bool { return s.meter != nil && s.meter.Lap() }

func (s *Session) lapEntry(e *entry) {
	if s.meter != nil {
		s.endEntryLap(e)
	}
}

func (s *Session) lapGroup(g *group) {
	if s.meter != nil {
		s.endGroupLap(g)
	}
}

func (s *Session) endEntryLap(e *entry) {
	if s.meter.Lap() {
		s.charge(entries{one: e}.all)
	}
}

func (s *Session) endGroupLap(g *group) {
	if s.meter.Lap() {
		s.charge(g.all)
	}
}

// chargeValue has a copy of the value, so that only a charge moves one to the heap.
func (s *Session) chargeValue(v valued) { s.charge(v.all) }

// charge charges the latest lap to the entries that are not skipped.
func (s *Session) charge(all entrySource) {
	s.payers = s.payers[:0]
	all(func(e *entry) bool {
		if !s.skips(e) {
			s.payers = append(s.payers, e.key)
		}
		return len(s.payers) < maxPayers
	})
	s.meter.Charge(s.payers)
}

// sampleOfFound is an entrySource of evenly spaced entries that the reading has matched.
func (s *Session) sampleOfFound(yield func(*entry) bool) bool {
	for i := 0; i < len(s.found); i += 1 + len(s.found)/maxPayers {
		if !yield(s.found[i].entry) {
			return false
		}
	}
	return true
}
