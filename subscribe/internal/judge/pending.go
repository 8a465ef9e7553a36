package judge

// pending follows the condition of a latch while it waits for its `for`. Blindness stops that
// time, and a clock reset restarts it, although the condition may well have lasted.
type pending struct {
	isTrue      bool    // at the latest test that had its inputs
	since       float64 // elapsed s
	interrupted bool
}

func (w *watch) latchesLater() bool {
	return w.rule != nil && w.bound == nil && w.rule.Action.Latch && w.rule.For > 0
}

// notePending follows a test that had its inputs.
func (m *Monitor) notePending(w *watch) {
	m.checkPending(w)
	switch {
	case w.test.holds || !m.session.IsTrue(w.probe.Subscription):
		w.pending = pending{}
	case !w.pending.isTrue:
		w.pending = pending{isTrue: true, since: m.now.elapsed}
	}
}

func (m *Monitor) interrupt(w *watch) {
	if w.pending.isTrue {
		w.pending.interrupted = true
		m.hasInterrupted = true
	}
}

func (m *Monitor) checkPending(w *watch) {
	if w.pending.interrupted && m.now.elapsed-w.pending.since >= w.rule.For {
		w.pending = pending{}
		m.mayHaveLasted = append(m.mayHaveLasted, w.index)
	}
}

// MayHaveLasted calls latch once for each latching rule whose `for` has been interrupted, and has
// passed without a reading that shows the condition false. at is the present time in s.
func MayHaveLasted(m *Monitor, latch func(rule int, at float64)) {
	if m == nil || !m.hasInterrupted {
		return
	}
	m.hasInterrupted = false
	for i := range m.watches {
		w := &m.watches[i]
		m.checkPending(w)
		m.hasInterrupted = m.hasInterrupted || w.pending.interrupted
	}
	for _, rule := range m.mayHaveLasted {
		latch(rule, m.now.shown)
	}
	m.mayHaveLasted = nil
}
