package subscribe

import (
	"cmp"
	"maps"
	"slices"

	"callboard/subscribe/protocol"
)

// Problem is the former name of [protocol.Problem].
//
// Deprecated: Use [protocol.Problem].
type Problem = protocol.Problem

// InstallAll installs several sets as one version.
//
// Deprecated: Use [Matcher.Prepare] and [Change.Publish].
func (m *Matcher) InstallAll(sets []Set) (version uint64) { return m.Prepare(sets).Publish() }

// Same reports whether two subscriptions request the same notifications.
//
// Deprecated: Compare Spec and Allowed.
func (s *Subscription) Same(o *Subscription) bool {
	if s == o {
		return true
	}
	a, b := &s.Spec, &o.Spec
	return a.ID == b.ID && a.Condition == b.Condition && trigger(a) == trigger(b) &&
		cmp.Or(a.Keep, protocol.KeepAll) == cmp.Or(b.Keep, protocol.KeepAll) &&
		a.MinInterval == b.MinInterval && a.For == b.For && a.Messages == b.Messages && a.Initial == b.Initial &&
		slices.Equal(a.Robots, b.Robots) && slices.Equal(a.Devices, b.Devices) &&
		maps.Equal(a.Select, b.Select) && slices.Equal(s.Allowed, o.Allowed)
}
