package selector

import (
	"slices"
	"strings"

	"callboard/bridge/overlay/api"
)

// Filter tests a subscription against the advertisements of robots.
type Filter struct {
	sub      *api.Subscription
	selector *Selector
}

// NewFilter returns the filter of a subscription that has a selector.
func NewFilter(sub *api.Subscription, selector *Selector) Filter { return Filter{sub, selector} }

// FilterOf returns the filter of a want, with a selector that is not shared.
func FilterOf(w *api.Want) Filter {
	sub := &api.Subscription{Allowed: w.Allowed, Needs: w.Needs, Requires: w.Requires}
	sub.ID = w.ID
	sub.Robots = w.Robots
	sub.Devices = w.Devices
	return Filter{sub, New(sub)}
}

// Equal reports whether two filters apply the same test.
func (f Filter) Equal(other Filter) bool {
	s, o := f.sub, other.sub
	return slices.Equal(s.Robots, o.Robots) && slices.Equal(s.Allowed, o.Allowed) && slices.Equal(s.Devices, o.Devices) &&
		slices.EqualFunc(s.Needs, o.Needs, slices.Equal) && slices.EqualFunc(s.Requires, o.Requires, func(p, q api.Requirement) bool {
		return p.Name == q.Name && p.Lo == q.Lo && p.Hi == q.Hi && slices.Equal(p.Texts, q.Texts) && (p.Texts == nil) == (q.Texts == nil)
	})
}

// Candidates returns the only robots that can match, or nil if the subscription does not name them.
func (f Filter) Candidates() []string {
	for _, required := range f.sub.Requires {
		if required.Name == "robot" && required.Texts != nil {
			return required.Texts
		}
	}
	return f.selector.Names()
}

// MayMatch reports whether the subscription can match an advertised robot, whichever broker
// has its name. It never returns false for a robot that can match.
func (f Filter) MayMatch(r *api.Advertisement) bool {
	if !f.selector.Matches(r.Robot) {
		return false
	}
	for i := range f.sub.Requires {
		if !canMeet(r, &f.sub.Requires[i]) {
			return false
		}
	}
	if r.Devices == nil {
		return true
	}
	for _, group := range f.sub.Needs {
		if !slices.ContainsFunc(r.Devices, func(d string) bool { return slices.Contains(group, interfaceOf(d)) }) {
			return false
		}
	}
	return len(f.sub.Devices) == 0 || slices.ContainsFunc(r.Devices, func(d string) bool { return deviceMatches(f.sub.Devices, d) })
}

// canMeet reports whether what is known of the robot leaves room for a
// requirement.
func canMeet(r *api.Advertisement, q *api.Requirement) bool {
	if q.Texts == nil {
		at := slices.IndexFunc(r.Bounds, func(b api.Bound) bool { return b.Name == q.Name })
		return at < 0 || q.Lo <= r.Bounds[at].Hi && r.Bounds[at].Lo <= q.Hi
	}
	switch q.Name {
	case "robot":
		return slices.Contains(q.Texts, r.Robot)
	case "world": // its readings may have come before it was known
		return r.World == "" || slices.Contains(q.Texts, r.World) || slices.Contains(q.Texts, "")
	case "interface":
		return r.Devices == nil || slices.ContainsFunc(r.Devices, func(d string) bool { return slices.Contains(q.Texts, interfaceOf(d)) })
	}
	return true
}

// deviceMatches reports whether a pattern may mean the device. A ranger can
// stand for a laser or a sonar.
func deviceMatches(patterns []string, d string) bool {
	interf := interfaceOf(d)
	if MatchesAny(patterns, d) || MatchesAny(patterns, interf) {
		return true
	}
	if interf != "ranger" {
		return false
	}
	index := strings.TrimPrefix(d, interf)
	return MatchesAny(patterns, "laser") || MatchesAny(patterns, "sonar") ||
		MatchesAny(patterns, "laser"+index) || MatchesAny(patterns, "sonar"+index)
}

func interfaceOf(d string) string {
	interf, _, _ := strings.Cut(d, ":")
	return interf
}
