package subscribe

import (
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// Kinds returns the kinds of views that the subscription's condition names.
// None means that every reading tests it.
func (s *Subscription) Kinds() view.Kinds { return s.program.Named() }

// Reads lists the interfaces, by Player's names, whose readings the
// subscription uses: its condition and what it selects. A condition that names
// none uses all that conditions know.
func (s *Subscription) Reads() []string {
	kinds := s.program.Named()
	if kinds == 0 || s.samplesAll() {
		return Interfaces()
	}
	for _, sel := range s.selected {
		kinds |= sel.program.Named()
	}
	for _, a := range s.arguments {
		if a.probe.Kinds() == 0 || a.probe.samplesAll() {
			return Interfaces()
		}
		kinds |= a.probe.Kinds()
	}
	var out []string
	for k := range view.Kind(view.NumKinds) {
		if kinds.Has(k.Set()) {
			out = append(out, names(k.Interfaces())...)
		}
	}
	return out
}

// Policed reports whether the subscription has state for each robot, which a
// clock reset ends: then the times of all the robot's readings matter to
// it.
func (s *Subscription) Policed() bool { return s.policed() || s.temporal() || s.UsesProximity() }

// WantsRobot reports whether the robot is one that the subscription asks for
// and may see.
func (s *Subscription) WantsRobot(name string) bool { return s.wantsRobot(name) }

// Expression compiles an expression as select has it. Safe for concurrent use.
func (m *Matcher) Expression(text string) (*condition.Program, *protocol.Problem) {
	return m.compile(text, false)
}

// passTime takes the time of a message that is not tested.
func (s *Session) passTime(time float64, isReset bool) {
	if isReset {
		s.emitPostponed(anyMatch)
		s.epoch++
		s.restart()
	}
	if s.ticker != nil {
		s.ticker.pass(time, s.epoch)
	}
}
