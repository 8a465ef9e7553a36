package subscribe

import (
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"callboard/player"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// Subscription is a compiled subscription. It is immutable: an update makes
// another one.
type Subscription struct {
	// Spec is the subscription as it was asked for.
	Spec protocol.Subscription
	// Allowed are the robot patterns that the client's token allows; none
	// means all. CompileFor sets it.
	Allowed []string
	// Unpacked says that packing its matches gains nothing, because they go straight to a client
	// that takes no packed objects. It still gets a packed reading if another subscription does.
	Unpacked bool

	program  *condition.Program
	selected []selection // by name
	tracks   []*track    // of its temporal expressions
	probe    *Probe      // for the trigger "change"; see Match.Blind

	stepUse      stepUse
	awaitedKinds view.Kinds // see findAwaitedKinds
	holdsMatches bool       // see HoldsMatches

	arguments  []*argument // of its fleet functions
	isArgument bool        // it is the probe of such an argument, and has no owner

	limitMark *atomic.Bool // see Probe.MarkLimit; a pointer, because subscriptions are copied
}

// selection is a selected expression.
type selection struct {
	name    string
	program *condition.Program
}

// Cost is what evaluating the subscription takes, in about one step of an
// interpreter, its selected expressions included.
func (s *Subscription) Cost() int {
	cost := s.program.Cost()
	for _, sel := range s.selected {
		cost += sel.program.Cost()
	}
	return cost
}

// Load is what the subscription takes of each reading, in the steps of Cost:
// all of its cost if each reading evaluates it, a hundredth if the index finds
// it by values.
func (s *Subscription) Load() int {
	plan := s.program.Plan("", false)
	if !s.temporal() && (plan.Never || len(plan.Accesses) > 0 && !plan.IsExpensive) {
		return 1 + s.Cost()/100
	}
	return 1 + s.Cost()
}

// Needs lists the interfaces without which the condition is never true: of
// each group one, by Player's names. None means that there is no such.
func (s *Subscription) Needs() [][]string {
	if s.temporal() { // history must not wait for a device that appears later
		return nil
	}
	var out [][]string
	for k := range view.Kind(view.NumKinds) {
		if s.program.Required().Has(k.Set()) {
			out = append(out, names(k.Interfaces()))
		}
	}
	return out
}

// required returns the kinds that a partial condition cannot do without; of others, all kinds.
func (s *Subscription) required() view.Kinds {
	if s.program.Partial() {
		return s.program.Required()
	}
	return ^view.Kinds(0)
}

// Requires returns what must hold of a robot for it to be of any concern; nothing
// for a subscription that is told of conditions which are false.
func (s *Subscription) Requires() []condition.Requirement {
	if s.Spec.Trigger == protocol.TriggerChange || s.UsesProximity() {
		return nil
	}
	if s.temporal() { // readings that cannot match are samples too
		return slices.DeleteFunc(s.program.Requires(), func(r condition.Requirement) bool { return r.Name != "robot" && r.Name != "world" })
	}
	return s.program.Requires()
}

// Interfaces lists the interfaces whose readings conditions know, by Player's
// names.
func Interfaces() []string { return names(view.Interfaces()) }

func names(interfaces []player.Interface) []string {
	var all []string
	for _, i := range interfaces {
		all = append(all, i.String())
	}
	return all
}

func trigger(s *protocol.Subscription) string {
	if s.Trigger == "" {
		return protocol.TriggerEvery
	}
	return s.Trigger
}

// whole reports whether the reading itself goes out.
func (s *Subscription) whole() bool { return len(s.selected) == 0 && !s.Spec.Messages }

// stateful reports whether the subscription must see readings that do not match.
func (s *Subscription) stateful() bool {
	return trigger(&s.Spec) != protocol.TriggerEvery || s.Spec.For > 0
}

// tellsFalse reports whether the subscription reports that its condition is false,
// also at first.
func (s *Subscription) tellsFalse() bool { return trigger(&s.Spec) == protocol.TriggerChange }

// policed reports whether the subscription has state for each robot.
func (s *Subscription) policed() bool { return s.stateful() || s.Spec.MinInterval > 0 }

// bare reports that a condition that holds is all there is to ask.
func (s *Subscription) bare() bool { return !s.policed() && len(s.Spec.Devices) == 0 }

// wantsRobot reports whether the robot is one that the subscription asks for
// and may see.
func (s *Subscription) wantsRobot(name string) bool {
	return MatchesAny(s.Spec.Robots, name) && MatchesAny(s.Allowed, name)
}

// wantsDevice reports whether a device, by its interface and its address, is
// one that the subscription asks for.
func (s *Subscription) wantsDevice(interf, addr string) bool {
	return WantsDevice(s.Spec.Devices, interf, addr)
}

// wantsOfKind is wantsDevice for a device whose readings are of a kind: the patterns laser and
// sonar also select the rangers that conditions call so.
func (s *Subscription) wantsOfKind(kind view.Kind, interf, addr string) bool {
	return s.wantsDevice(interf, addr) || scanKinds.Has(kind.Set()) && s.wantsDevice(kind.String(), addr)
}

func (s *Subscription) wantsArrival(a *view.Arrival) bool {
	return s.wantsOfKind(a.Kind, a.Interface, a.Name)
}

func (s *Subscription) wantsSource(d view.Source) bool {
	if s.wantsDevice(d.Interface, d.Name) {
		return true
	}
	return d.Interface == player.InterfaceRanger.String() && s.wantsDevice(d.Kind, d.Name)
}

// SelectsDevice is WantsDevice for a described device, so that laser and sonar also select rangers.
// A ranger whose geometry is unknown may be either.
func SelectsDevice(patterns []string, d *player.Device) bool {
	selectsAs := func(interf player.Interface) bool { return WantsDevice(patterns, interf.String(), d.Addr.String()) }
	if d.Interf == player.InterfaceRanger && d.Geometry == nil {
		return selectsAs(d.Interf) || selectsAs(player.InterfaceLaser) || selectsAs(player.InterfaceSonar)
	}
	as, isScanner := d.ConditionInterface()
	return selectsAs(d.Interf) || isScanner && selectsAs(as)
}

// WantsDevice reports whether patterns ask for a device, by its interface
// ("laser") and its address ("laser:0"); none ask for all.
func WantsDevice(patterns []string, interf, addr string) bool {
	if len(patterns) == 0 {
		return true
	}
	for _, p := range patterns {
		if matches(p, addr) || !strings.Contains(p, ":") && matches(p, interf) {
			return true
		}
	}
	return false
}

// MatchesAny reports whether a name matches one of the patterns; none match all.
func MatchesAny(patterns []string, name string) bool {
	if len(patterns) == 0 {
		return true
	}
	for _, p := range patterns {
		if matches(p, name) {
			return true
		}
	}
	return false
}

func matches(pattern, name string) bool {
	if pattern == name || pattern == "*" {
		return true
	}
	ok, err := path.Match(pattern, name)
	return ok && err == nil
}

// literal reports that a pattern is a plain name.
func literal(pattern string) bool { return !strings.ContainsAny(pattern, `*?[\`) }
