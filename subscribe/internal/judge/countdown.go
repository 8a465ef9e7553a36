package judge

// countdown follows the condition of a latch with a `for`. Blindness stops that time, and a clock
// reset restarts it, although the condition may well have lasted. The rule then latches early.
type countdown struct {
	isTrue      bool    // at the latest test that had its inputs
	since       float64 // elapsed s
	interrupted bool
	latched     bool // it does not again until it has been false
	isEarly     bool // it has latched before the rule became true
}

func (w *watch) hasCountdown() bool {
	return w.rule != nil && w.bound == nil && w.rule.Action.Latch && w.rule.For > 0
}

// noteCountdown follows a test that had its inputs.
func (m *Monitor) noteCountdown(w *watch) {
	m.checkCountdown(w)
	c := &w.countdown
	switch {
	case !w.test.holds && !m.session.IsTrue(w.probe.Subscription):
		*c = countdown{}
	case !c.isTrue:
		*c = countdown{isTrue: true, since: m.now.elapsed}
	}
	if w.test.holds {
		c.latched = true
		c.interrupted = false
	}
}

func (m *Monitor) interrupt(w *watch) {
	if w.countdown.isTrue && !w.countdown.latched {
		w.countdown.interrupted = true
		m.hasInterrupted = true
	}
}

func (m *Monitor) interruptAll() {
	for i := range m.watches {
		m.interrupt(&m.watches[i])
	}
}

func (m *Monitor) checkCountdown(w *watch) {
	if w.countdown.interrupted && m.now.elapsed-w.countdown.since >= w.rule.For {
		m.latchEarly(w)
	}
}

func (m *Monitor) latchEarly(w *watch) {
	w.countdown = countdown{isTrue: true, latched: true, isEarly: true}
	m.earlyLatches = append(m.earlyLatches, w.index)
}

// EndCountdowns latches all rules that wait for their `for`, because nothing will show whether it passes.
func EndCountdowns(m *Monitor) {
	for i := range m.watches {
		if w := &m.watches[i]; w.countdown.isTrue && !w.countdown.latched {
			m.latchEarly(w)
		}
	}
}

// TakeEarlyLatches calls latch for each rule that latches without being true, with the present time in s.
func TakeEarlyLatches(m *Monitor, latch func(rule int, at float64)) {
	if m == nil || !m.hasInterrupted && m.earlyLatches == nil {
		return
	}
	m.hasInterrupted = false
	for i := range m.watches {
		w := &m.watches[i]
		m.checkCountdown(w)
		m.hasInterrupted = m.hasInterrupted || w.countdown.interrupted
	}
	for _, rule := range m.earlyLatches {
		latch(rule, m.now.shown)
	}
	m.earlyLatches = nil
}

// HasLatchedEarly reports whether a rule has done so, and has not been false since.
func HasLatchedEarly(m *Monitor, rule int) bool { return m.watches[rule].countdown.isEarly }
