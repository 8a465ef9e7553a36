package subscribe

import (
	"fmt"
	"slices"

	"callboard/subscribe/condition"
	"callboard/subscribe/input/freshness"
	"callboard/subscribe/internal/eventtime"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// Limits on the different arguments of fleet functions.
const (
	// MaxArguments is how many the subscriptions of one matcher may have.
	MaxArguments = 64
	// maxEvaluated is how many a robot evaluates, with those of rules and other brokers.
	maxEvaluated = 4 * MaxArguments
)

// argument is the compiled argument of a fleet function. It is immutable.
type argument struct {
	condition.Argument
	id        uint64
	plainID   uint64            // of Argument.Plain
	policy    *freshness.Policy // nil for a subscription's
	probe     *Probe            // nil if it does not compile
	evaluator *condition.Evaluator
	failure   string // why it does not
}

// compileArgument compiles an argument. One from another broker may fail, as when it names an unknown zone.
func (m *Matcher) compileArgument(a condition.Argument) *argument {
	out := &argument{Argument: a, id: a.ID(), plainID: a.Plain().ID()}
	if a.Freshness != "" {
		var err error
		if out.policy, err = freshness.Decode(a.Freshness); err != nil {
			out.failure = "the rule's timeouts are unreadable: " + err.Error()
			return out
		}
	}
	evaluator, err := m.compiler.Evaluator(a)
	if err != nil {
		out.failure = err.Message
		return out
	}
	if evaluator.Condition.UsesProximity() {
		out.failure = "the argument uses other robots"
		return out
	}
	sub := &Subscription{program: evaluator.Condition, isArgument: true}
	sub.addTrack(sub.program)
	if sub.temporal() && !out.isOfLimit() { // limits have a history of their own, which waits for no second scanner
		sub.stepUse = repeatedForSeveral
	}
	probe, problem := m.NewProbe(sub)
	if problem != nil {
		out.failure = problem.Message
		return out
	}
	out.probe = probe
	out.evaluator = evaluator
	return out
}

// PurposeOf reports whether an argument is of a rule that restricts robots, and of one that latches.
func PurposeOf(a condition.Argument) (restricts, latches bool) {
	policy, err := freshness.Decode(a.Freshness)
	if err != nil { // a subscription has none, and compileArgument reports an unreadable one
		return false, false
	}
	return policy.Limits, policy.Latches
}

// isOfLimit reports whether the argument is of a limit or latch.
func (a *argument) isOfLimit() bool { return a.policy != nil && a.policy.Limits }

// readsEvents reports whether the argument reads a kind that may report only changes.
func (a *argument) readsEvents() bool {
	return a.probe != nil && a.probe.program.Inputs()&^(eventtime.StreamingKinds|view.KindPose.Set()) != 0
}

// addArguments compiles the arguments of one of a subscription's programs.
func (m *Matcher) addArguments(sub *Subscription, p *condition.Program) *protocol.Problem {
	for _, call := range p.FleetCalls() {
		if hasArgument(sub.arguments, call.Argument) {
			continue
		}
		a := m.compileArgument(call.Argument)
		if a.failure != "" {
			return &protocol.Problem{Code: protocol.BadCondition, Message: fmt.Sprintf("the argument `%s`: %s", a.Text, a.failure)}
		}
		sub.arguments = append(sub.arguments, a)
	}
	if len(sub.arguments) > MaxArguments {
		return tooManyArguments()
	}
	return nil
}

func hasArgument(list []*argument, wanted condition.Argument) bool {
	return slices.ContainsFunc(list, func(a *argument) bool { return a.Argument == wanted })
}

func tooManyArguments() *protocol.Problem {
	return &protocol.Problem{Code: protocol.TooCostly, Message: fmt.Sprintf(
		"fleet functions may have at most %d different arguments in all subscriptions together", MaxArguments)}
}

// AdmitArguments refuses a subscription whose new arguments exceed the limit. pending are the
// arguments that were admitted and may not be installed yet. Safe for concurrent use.
func (m *Matcher) AdmitArguments(next *Subscription, pending []condition.Argument) *protocol.Problem {
	if len(next.arguments) == 0 {
		return nil
	}
	var taken []*argument
	if d := m.snapshot.Load().demand; d != nil {
		taken = slices.Clip(countedValues(d.arguments))
	}
	for _, a := range pending {
		if !hasArgument(taken, a) {
			taken = append(taken, &argument{Argument: a})
		}
	}
	if all := mergeArguments(taken, next.arguments); len(all) > max(MaxArguments, len(taken)) {
		return tooManyArguments()
	}
	return nil
}

// mergeArguments returns the different arguments of two lists, in their order.
func mergeArguments(first, second []*argument) []*argument {
	all := slices.Clip(first)
	for _, a := range second {
		if !hasArgument(all, a.Argument) {
			all = append(all, a)
		}
	}
	return all
}

// Arguments returns the arguments of the fleet functions in the condition and the selected expressions.
func (s *Subscription) Arguments() (all []condition.Argument) {
	for _, a := range s.arguments {
		all = append(all, a.Argument)
	}
	return all
}

// ArgumentInputs returns the kinds of readings and the topics that those arguments need.
func (s *Subscription) ArgumentInputs() (kinds []view.Kind, topics []string) {
	for _, a := range s.arguments {
		kinds = append(kinds, a.probe.InputKinds()...)
		topics = append(topics, a.probe.InputTopics()...)
	}
	return kinds, topics
}

// ShareValues is SharePoses(true), and makes sessions report the values of arguments that no
// installed subscription needs. The first ones take precedence. Calls must not overlap.
func (m *Matcher) ShareValues(arguments []condition.Argument) {
	var old []*argument
	sharing := m.sharing.Load()
	if sharing != nil {
		old = countedValues(sharing.arguments)
	}
	next := new(demand)
	for _, wanted := range arguments {
		if len(next.arguments) == maxEvaluated {
			break
		}
		i := slices.IndexFunc(old, func(a *argument) bool { return a.Argument == wanted && a.failure == "" })
		if i >= 0 {
			next.arguments = withUses(next.arguments, old[i].id, old[i], 1)
		} else {
			next.arguments = withUses(next.arguments, wanted.ID(), m.compileArgument(wanted), 1)
		}
	}
	if sharing == nil || !slices.Equal(old, countedValues(next.arguments)) {
		m.sharing.Store(next)
	}
}

// counted is an immutable list of values with the number of their uses, oldest first.
type counted[T any] []countedValue[T]

type countedValue[T any] struct {
	id    uint64
	value T
	uses  int
}

// withUses returns the list with n more uses of a value.
func withUses[T any](c counted[T], id uint64, value T, n int) counted[T] {
	i := slices.IndexFunc(c, func(v countedValue[T]) bool { return v.id == id })
	if i < 0 {
		return append(slices.Clip(c), countedValue[T]{id, value, n})
	}
	next := slices.Clone(c)
	next[i].uses += n
	if next[i].uses == 0 {
		return slices.Delete(next, i, i+1)
	}
	return next
}

func countedValues[T any](c counted[T]) (all []T) {
	for _, v := range c {
		all = append(all, v.value)
	}
	return all
}
