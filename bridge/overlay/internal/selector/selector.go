// Package selector matches robots against subscriptions: by name, with cached results, and by advertisement.
package selector

import (
	"crypto/sha256"
	"path"
	"slices"
	"strings"

	"callboard/bridge/overlay/api"
)

// Selector is the part of a subscription that robots' names must match. Equal
// ones are shared: an event of a robot asks each once.
type Selector struct {
	key             string // tells the robots asked for and allowed
	robots, allowed []string
	names           []string // robots, if all of them are names and not patterns
	users           int
	event           uint64 // of the answer
	answer          bool
	version         uint64 // of the robots, when some was found out
	some            bool   // it matches some robot's name

	countedSize int // of the Fleet that count is of
	count       int
}

// Pool shares equal selectors among a broker's sets. The zero value is ready to use.
type Pool struct {
	keys  map[string]*Selector
	event uint64 // counts, so that a selector is asked once an event
}

// New returns a selector that is not shared.
func New(sub *api.Subscription) *Selector {
	s := &Selector{robots: sub.Robots, allowed: sub.Allowed}
	if len(sub.Robots) > 0 && !slices.ContainsFunc(sub.Robots, func(p string) bool { return strings.ContainsAny(p, `*?[\`) }) {
		s.names = sub.Robots
	}
	return s
}

// Names returns the only names that can match, or nil if there is no such list.
func (s *Selector) Names() []string { return s.names }

// MatchesSome reports whether one of the names matches. The result is cached until
// version changes, which is never 0.
func (s *Selector) MatchesSome(names []string, version uint64) bool {
	if s.version != version {
		s.version, s.some = version, slices.ContainsFunc(names, s.Matches)
	}
	return s.some
}

// Matches reports whether the robot is both selected and allowed.
func (s *Selector) Matches(name string) bool {
	if s.names != nil && !slices.Contains(s.names, name) {
		return false
	}
	return (s.names != nil || MatchesAny(s.robots, name)) && MatchesAny(s.allowed, name)
}

// MatchesAny reports whether one of the patterns matches; none means all.
func MatchesAny(patterns []string, name string) bool {
	for _, p := range patterns {
		if p == name {
			return true
		}
		if ok, err := path.Match(p, name); ok && err == nil {
			return true
		}
	}
	return len(patterns) == 0
}

// Acquire returns the shared selector of a subscription.
func (r *Pool) Acquire(sub *api.Subscription) *Selector {
	key := strings.Join(sub.Robots, "\x00") + "\x01" + strings.Join(sub.Allowed, "\x00")
	if len(key) >= sha256.Size { // a list of names may have a megabyte
		sum := sha256.Sum256([]byte(key))
		key = string(sum[:])
	}
	if r.keys == nil {
		r.keys = map[string]*Selector{}
	}
	s := r.keys[key]
	if s == nil {
		s = New(sub)
		s.key = key
		r.keys[key] = s
	}
	s.users++
	return s
}

// Release undoes Acquire.
func (r *Pool) Release(s *Selector) {
	if s.users--; s.users == 0 {
		delete(r.keys, s.key)
	}
}

// NextEvent discards the answers that Ask has cached.
func (r *Pool) NextEvent() { r.event++ }

// Ask reports whether s matches the robot of the present event.
func (r *Pool) Ask(s *Selector, name string) bool {
	if s.event != r.event {
		s.event, s.answer = r.event, s.Matches(name)
	}
	return s.answer
}
