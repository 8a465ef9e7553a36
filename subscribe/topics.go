package subscribe

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"callboard/internal/sorting"
	"callboard/player"
	"callboard/subscribe/condition"
	"callboard/subscribe/input/remedy"
	"callboard/subscribe/internal/immutable"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// Topics returns the names of the ROS topics in the condition, the selected expressions and the
// arguments of fleet functions, as they are written, sorted.
func (s *Subscription) Topics() []string {
	all := s.ownTopics()
	for _, a := range s.arguments {
		all = append(all, a.topics()...)
	}
	sorting.Sort(all)
	return slices.Compact(all)
}

// ownTopics returns the topics that the subscription reads on the robots that it selects.
func (s *Subscription) ownTopics() []string {
	all := slices.Clone(s.program.Topics())
	for _, sel := range s.selected {
		all = append(all, sel.program.Topics()...)
	}
	return all
}

func (a *argument) topics() []string {
	if a.probe == nil {
		return nil
	}
	return a.probe.program.Topics()
}

// TopicFields returns the expressions of the single values that the condition reads of topics.
func (s *Subscription) TopicFields() []string { return s.program.TopicFields() }

// InputTopics returns the topics whose messages the condition needs, as they are written.
func (s *Subscription) InputTopics() []string { return s.program.NeededTopics() }

// ignoresTopic reports whether a reading is a message of a topic that does not test the
// subscription. A condition that names no reading is also tested by the topics that it selects.
func (s *Subscription) ignoresTopic(a *view.Arrival) bool {
	if a.Kind != view.KindTopic || !a.IsOtherTopic(s.program.Topics()) {
		return false
	}
	selects := func(sel selection) bool { return !a.IsOtherTopic(sel.program.Topics()) }
	return s.Kinds() != 0 || !slices.ContainsFunc(s.selected, selects)
}

// topicLack returns the first needed topic that a robot does not supply.
func (s *Subscription) topicLack(sight view.Sight) (l condition.Lack) {
	for _, name := range s.InputTopics() {
		i := slices.IndexFunc(sight.Devices, func(d view.Source) bool { return d.HasTopic(name) })
		if i < 0 {
			return missingTopic(sight, name)
		}
		switch d := sight.Devices[i]; {
		case d.Silent:
			l = condition.Lack{Cause: condition.Silent, Of: d.Name, Why: d.Problem}
		case d.Stale:
			l = condition.Lack{Cause: condition.Stale, Of: d.Name, Why: cmp.Or(d.Problem, d.OffClock)}
		case !d.Read && l.Cause == "":
			l = condition.Lack{Cause: condition.NoReading, Of: d.Name, Why: d.Problem}
		}
	}
	return l
}

// missingTopic describes a topic that a robot does not have. A name in another namespace gets a remedy.
func missingTopic(sight view.Sight, lookedUp string) condition.Lack {
	name := player.PlainTopicName(lookedUp)
	l := condition.Lack{Cause: condition.NoDevice, Of: view.TopicInput(name)}
	hasNamespace := path.IsAbs(name) && path.Dir(name) != "/"
	isOwn := slices.ContainsFunc(sight.Devices, func(d view.Source) bool {
		return strings.HasPrefix(name, path.Join("/", d.Namespace)+"/")
	})
	switch {
	case !hasNamespace || isOwn:
	case name != lookedUp:
		l.Why = remedy.ForbiddenTopic
	default:
		l.Why = remedy.ForeignTopic
	}
	return l
}

// ExamineWithout is Examine, where isSilent tells which of the topics are outdated.
func (s *Session) ExamineWithout(p *Probe, a *view.Arrival, silent view.Kinds, isSilent func(topic string) bool) (condition.Lack, bool) {
	s.eval.env.IsSilent = isSilent
	defer func() { s.eval.env.IsSilent = nil }()
	return s.Examine(p, a, silent)
}

// CheckTopics returns the first topic, field or type in a subscription that none of the given
// topics has. They may be those of several robots. Safe for concurrent use.
func (m *Matcher) CheckTopics(sub *Subscription, topics []*player.Topic) *protocol.Problem {
	if err := m.compiler.CheckTopics(sub.program, topics); err != nil {
		return problemOf(err)
	}
	for _, sel := range sub.selected {
		if err := m.compiler.CheckTopics(sel.program, topics); err != nil {
			problem := problemOf(err)
			problem.Message = "select " + sel.name + ": " + problem.Message
			return problem
		}
	}
	return nil
}

// CheckMeasuredTopics is CheckTopics for an expression that must be a number or a boolean.
func (m *Matcher) CheckMeasuredTopics(p *condition.Program, topics []*player.Topic) *protocol.Problem {
	if err := m.compiler.CheckMeasuredTopics(p, topics); err != nil {
		return problemOf(err)
	}
	return nil
}

// CheckGaugeTopics is CheckTopics for a gauge.
func (m *Matcher) CheckGaugeTopics(g *Gauge, topics []*player.Topic) *protocol.Problem {
	if problem := m.CheckMeasuredTopics(g.value, topics); problem != nil {
		return problem
	}
	problem := m.CheckTopics(g.Subscription, topics) // the result must be a number, too
	if problem != nil {
		problem.Position = nil
	}
	return problem
}

// countTopics adds or removes the topics of an entry.
func (s *snapshot) countTopics(e *entry, n int) {
	if e.sub.program.Topics() == nil && len(e.sub.selected)+len(e.sub.arguments) == 0 || len(e.sub.Topics()) == 0 {
		return
	}
	if n > 0 {
		s.topical = immutable.With(s.topical, s.version, e.number, e)
	} else {
		s.topical = immutable.Without(s.topical, e.number)
	}
}

// WantedTopics returns the topics that the installed subscriptions, or the fleet functions of
// other brokers, need of a robot. The names are as written, sorted. Safe for concurrent use.
func (m *Matcher) WantedTopics(robot string) (all []string) {
	immutable.Each(m.snapshot.Load().topical, 0, func(_ uint64, e *entry) {
		if e.sub.wantsRobot(robot) {
			all = append(all, e.sub.ownTopics()...)
		}
		for _, a := range e.sub.arguments {
			all = append(all, a.topics()...)
		}
	})
	if sharing := m.sharing.Load(); sharing != nil {
		for _, a := range sharing.arguments {
			all = append(all, a.value.topics()...)
		}
	}
	sorting.Sort(all)
	return slices.Compact(all)
}
