package query

import (
	"slices"

	"callboard/internal/sorting"
	"callboard/player"
)

// Topics returns the names of the ROS topics in all conditions, selected expressions, rules and
// measures, as they are written, sorted.
func (q *Query) Topics() []string {
	all := q.criteria.MeasuredTopics()
	for _, sub := range q.all {
		all = append(all, sub.Topics()...)
	}
	sorting.Sort(all)
	return slices.Compact(all)
}

// TopicFields returns the expressions of the single values that the conditions read of topics.
func (q *Query) TopicFields() (all []string) {
	for _, sub := range q.all {
		for _, field := range sub.TopicFields() {
			if !slices.Contains(all, field) {
				all = append(all, field)
			}
		}
	}
	return all
}

// CheckTopics returns the first topic, field or type that none of a recording's topics has, as a
// *Problem or *RuleProblem. Give it the topics of all robots, so that it can make suggestions.
// Only those that Topics names need a definition.
func (q *Query) CheckTopics(topics []*player.Topic) error {
	for i, sub := range q.subs {
		if problem := q.matcher.CheckTopics(sub, topics); problem != nil {
			return &Problem{i, problem}
		}
	}
	return q.criteria.CheckTopics(q.matcher, topics)
}
