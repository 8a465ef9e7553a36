package judge

import (
	"math"

	"callboard/subscribe/condition"
)

// KeepLimit makes a rule limit the robot whatever its readings say, because they rest on a pose that
// may be wrong. The rule is blind with that lack, so it does not latch. The zero Lack ends that.
// The state follows at the next test or Advance.
func KeepLimit(m *Monitor, rule int, lack condition.Lack) {
	w := &m.watches[rule]
	if w.probe == nil || w.excluded || w.kept == lack {
		return
	}
	w.kept = lack
	w.countdown.span = span{}
	m.deadline = math.Inf(-1)
}

func (w *watch) isKept() bool { return w.kept.Cause != "" }
