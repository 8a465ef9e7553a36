package subscribe

import (
	"cmp"
	"slices"
	"strings"

	"callboard/internal/sorting"
	"callboard/subscribe/condition"
	"callboard/subscribe/input"
	"callboard/subscribe/internal/health"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// Reader evaluates expressions on a robot's latest readings, without a subscription. It is immutable.
type Reader struct {
	sub *Subscription // selects them
}

// Present is what a Reader has found.
type Present struct {
	Time   float64 // s, of the newest reading that the values use
	Values []byte  // an object; nil if there is a Lack
	Lack   condition.Lack
	// IsUnsettled says that the next readings may give a better answer: the values mix two steps,
	// or subscribers have not been notified of the lack yet.
	IsUnsettled bool
}

// NewReader compiles expressions for a token that allows some robots. Safe for concurrent use.
func (m *Matcher) NewReader(expressions map[string]string, allowed []string) (*Reader, *protocol.Problem) {
	sub, problem := m.CompileFor(protocol.Subscription{ID: protocol.OpRead, Condition: "true", Select: expressions}, allowed)
	if problem != nil {
		problem.Message = withoutName(problem.Message, expressions)
		return nil, problem
	}
	for _, sel := range sub.selected {
		if sel.program.NeedsHistory() {
			message := "`" + sel.program.Text() + "` needs earlier readings, which read does not keep; select it in a watch or wait_until instead"
			return nil, &protocol.Problem{Code: protocol.BadCondition, Message: message}
		}
	}
	return &Reader{sub: sub}, nil
}

// Cost is that of Subscription.
func (x *Reader) Cost() int { return x.sub.Cost() }

// Warnings lists the likely mistakes in the expressions.
func (x *Reader) Warnings() []string {
	all := x.sub.Warnings()
	for i, warning := range all {
		all[i] = withoutName(warning, x.sub.Spec.Select)
	}
	return all
}

// withoutName drops the name of the only expression from a message, because a library has made that up.
func withoutName(message string, expressions map[string]string) string {
	if len(expressions) != 1 {
		return message
	}
	return strings.TrimPrefix(message, "select "+sorting.Keys(expressions)[0]+": ")
}

// Subscription returns a subscription whose first match has the values, unless that is a blind
// state. It returns nil if Session.Read can do without: only subscriptions start ticks and open topics.
func (x *Reader) Subscription() *protocol.Subscription {
	if !x.sub.UsesProximity() && len(x.sub.Topics()) == 0 {
		return nil
	}
	var elements []string
	for _, name := range sorting.Keys(x.sub.Spec.Select) {
		elements = append(elements, "len([("+x.sub.Spec.Select[name]+"\n)])") // the newline ends a comment
	}
	spec := &protocol.Subscription{Condition: strings.Join(elements, " + "), Select: x.sub.Spec.Select, Initial: true}
	if x.sub.UsesProximity() { // a true condition could match although another robot is unplaced
		spec.Condition += " < 0"
		spec.Trigger = protocol.TriggerChange
	} else {
		spec.Condition += " >= 0"
	}
	return spec
}

// Read evaluates a reader that needs no subscription. It changes nothing.
func (s *Session) Read(x *Reader) Present {
	devices := s.eval.robot.Reporting()
	if len(devices) == 0 {
		return Present{Lack: condition.Lack{Cause: condition.NoReading, Of: "any device"}, IsUnsettled: true}
	}
	if s.eval.robot.IsResetting() {
		return Present{Lack: condition.Lack{Cause: condition.Resetting}, IsUnsettled: true}
	}
	s.eval.see(s.eval.robot.Last(devices[len(devices)-1].Addr))
	sight := s.presentSight()
	var present Present
	var kinds view.Kinds
	values := []byte{'{'}
	for i, sel := range x.sub.selected {
		expression := &Subscription{program: sel.program}
		a := s.eval.seeLatest(expression)
		if lack := cmp.Or(expression.lack(sight), sel.program.ValueLack(&s.eval.env)); lack.Cause != "" {
			supply := s.Supply()
			reported := cmp.Or(expression.lack(supply.Sight), expression.validityLack(&supply))
			return Present{Lack: lack, IsUnsettled: reported.Cause == ""}
		}
		var err error
		values, err = sel.program.AppendValue(appendName(values, i, sel.name), &s.eval.machine, &s.eval.env)
		if err != nil {
			return Present{Lack: condition.Lack{Cause: condition.Failed, Of: err.Error()}}
		}
		if i == 0 || a.Time > present.Time {
			present.Time = a.Time
		}
		kinds |= sel.program.Inputs()
	}
	present.Values = protocol.Seal(append(values, '}'))
	present.IsUnsettled = s.isWithinStep(kinds)
	return present
}

// presentSight marks each device whose latest reading is outdated. The Env must have a reading.
func (s *Session) presentSight() view.Sight {
	sight := s.Sight()
	sight.Devices = slices.Clone(sight.Devices)
	for i := range sight.Devices {
		d := &sight.Devices[i]
		fault, isFaulty := s.presentFault(d.Name, health.FirstTimeout)
		d.Silent = d.Silent || isFaulty && fault == input.Silent
		d.Stale = isFaulty && fault == input.Stale
	}
	return sight
}

// presentFault returns why a device's latest reading is outdated. The Env must have a reading.
func (s *Session) presentFault(device string, first float64) (fault input.Fault, isFaulty bool) {
	in := s.Inputs().Find(device)
	if in == nil {
		return fault, false
	}
	fault, isFaulty = s.feed.health.PresentFault(in, first)
	return fault, isFaulty && !(fault == input.Silent && s.eval.isParked(in))
}

// hasExpired reports whether a condition may no longer use a device's latest reading.
func (s *Session) hasExpired(device string) bool {
	_, isFaulty := s.presentFault(device, slowestPeriod)
	return isFaulty
}

// seeLatest gives the Env the newest reading of a device that an expression needs, or else the robot's newest.
func (v *evaluator) seeLatest(expression *Subscription) *view.Arrival {
	devices := v.robot.Reporting()
	latest := devices[len(devices)-1]
	for _, d := range devices {
		if a := v.robot.Last(d.Addr); expression.Kinds().Has(a.Kind.Set()) && (a.Kind != view.KindPosition || a.IsBase()) {
			latest = d
		}
	}
	a := v.robot.Last(latest.Addr)
	if v.robot.Positions() > 1 {
		a = v.robot.Rebase(a, v.robot.Base(expression.wantsDevice))
	}
	v.selectScanners(a, nil)
	v.see(a)
	v.examiner().begin(expression)
	return a
}

// isWithinStep reports whether only some of the devices of some kinds have reported the latest step.
func (s *Session) isWithinStep(kinds view.Kinds) bool {
	log := &s.feed.health.Stamps
	for i := range log.Devices {
		if d := &log.Devices[i]; kinds.Has(d.Kind.Set()) && log.IsOvertaken(d, kinds) {
			return true
		}
	}
	return false
}
