// Package holds decides which holds a robot has, and which of them a release ends. It has no
// clock, socket or goroutine. See DESIGN.md.
package holds

import (
	"cmp"
	"net"
	"path"
	"slices"
	"strings"

	"callboard/subscribe/protocol"
)

// Stamp identifies a hold. Each broker gives its holds rising numbers. A hold that an earlier
// release has stored has the zero value.
type Stamp struct {
	Broker string `json:"broker,omitempty"` // that accepted it
	Number uint64 `json:"number,omitempty"`
}

// Seen has the highest number of each broker that is known to exist.
type Seen map[string]uint64

// Has reports whether a hold existed.
func (s Seen) Has(stamp Stamp) bool { return stamp.Number <= s[stamp.Broker] }

// Scope is the robots that a command selects.
type Scope struct {
	Pattern string `json:"pattern,omitempty"` // or a robot's name
	Allowed string `json:"allowed,omitempty"` // the patterns of its token, each followed by a space; "": all
}

// NewScope returns a pattern's scope under a token that allows some patterns, or with nil all robots.
func NewScope(pattern string, allowed []string) Scope {
	if allowed == nil || slices.Contains(allowed, "*") {
		return Scope{Pattern: pattern}
	}
	return Scope{Pattern: pattern, Allowed: strings.Join(allowed, " ") + " "}
}

// Has reports whether the scope selects a robot.
func (s Scope) Has(robot string) bool {
	selects := func(pattern string) bool {
		matches, err := path.Match(pattern, robot)
		return err == nil && matches
	}
	return selects(s.Pattern) && (s.Allowed == "" || slices.ContainsFunc(strings.Fields(s.Allowed), selects))
}

// contains reports whether the scope certainly selects all that another does.
func (s Scope) contains(other Scope) bool {
	if !protocol.IsPattern(other.Pattern) {
		return s.Has(other.Pattern)
	}
	hasNames := s.Pattern == "*" || s.Pattern == other.Pattern
	return hasNames && (s.Allowed == "" || s.Allowed == other.Allowed)
}

// Hold is one reason for which a robot stays stopped.
type Hold struct {
	Stamp
	Scope // the zero value, unless it is for a pattern

	By     string  `json:"by,omitempty"`    // the name of a sender
	Token  string  `json:"token,omitempty"` // the name of that sender's token
	Rule   string  `json:"rule,omitempty"`  // or the name of a rule
	Reason string  `json:"reason,omitempty"`
	Label  string  `json:"label,omitempty"`
	Since  float64 `json:"since"` // s, Unix or simulated

	// Renamed says that the robot may have had another name when it got the hold. What its order
	// says of a name may then concern another robot.
	Renamed bool `json:"renamed,omitempty"`
}

// IsLockout reports whether the hold has a reason.
func (h Hold) IsLockout() bool { return h.Reason != "" }

// identity is equal for the repetitions of a hold.
func (h Hold) identity() Hold {
	h.Number = 0
	h.Since = 0
	h.Renamed = false
	if host, _, err := net.SplitHostPort(h.By); err == nil { // an anonymous client has a new port each time
		h.By = host
	}
	return h
}

// Entry returns the hold as clients see it.
func (h Hold) Entry() protocol.HoldEntry {
	return protocol.HoldEntry{By: h.By, Token: h.Token, Rule: h.Rule, Reason: h.Reason, Pattern: h.Pattern, Label: h.Label, Since: h.Since}
}

// MaxPerRobot is how many holds a robot may have before it refuses one that is neither a rule's nor a standing order's.
const MaxPerRobot = 128

// List is the holds of one robot, the latest last. It is immutable.
type List []Hold

func (l List) find(h Hold) int {
	wanted := h.identity()
	return slices.IndexFunc(l, func(other Hold) bool { return other.identity() == wanted })
}

// Has reports whether the list has a hold, or a later repetition of it.
func (l List) Has(h Hold) bool {
	i := l.find(h)
	return i >= 0 && l[i].Number >= h.Number
}

// HasRepetitionOf reports whether the list has a hold, or an earlier or later repetition of it.
func (l List) HasRepetitionOf(h Hold) bool { return l.find(h) >= 0 }

// HasRoomFor reports whether a hold would keep the list within MaxPerRobot.
func (l List) HasRoomFor(h Hold) bool { return len(l) < MaxPerRobot || l.find(h) >= 0 }

// With returns the list with further holds. A repetition replaces the earlier one, and keeps its age.
func (l List) With(more ...Hold) List {
	for _, h := range more {
		i := l.find(h)
		if i < 0 {
			l = append(slices.Clip(l), h)
			continue
		}
		h.Renamed = h.Renamed || l[i].Renamed && l[i].Number >= h.Number
		h.Number = max(h.Number, l[i].Number)
		h.Since = min(h.Since, l[i].Since)
		l = slices.Concat(l[:i], l[i+1:], List{h})
	}
	return l
}

// AfterRename returns the list for a robot that may have had another name.
func (l List) AfterRename() List {
	renamed := slices.Clone(l)
	for i := range renamed {
		renamed[i].Renamed = renamed[i].Pattern != ""
	}
	return renamed
}

// Select returns the holds that meet a condition.
func (l List) Select(meets func(Hold) bool) (selected List) {
	for _, h := range l {
		if meets(h) {
			selected = append(selected, h)
		}
	}
	return selected
}

// Without returns the holds that another list lacks.
func (l List) Without(other List) List {
	return l.Select(func(h Hold) bool { return !other.Has(h) })
}

// ByAge returns the list with the oldest hold first.
func (l List) ByAge() List {
	return slices.SortedStableFunc(slices.Values(l), func(a, b Hold) int { return cmp.Compare(a.Since, b.Since) })
}

// Entries returns the holds as clients see them, oldest first.
func (l List) Entries() (all []protocol.HoldEntry) {
	for _, h := range l.ByAge() {
		all = append(all, h.Entry())
	}
	return all
}

// Describe names the owners, reasons and ages for a message, at a time in s.
func (l List) Describe(now float64) string { return protocol.DescribeHolds(l.Entries(), now) }

// Release is a release as its broker has accepted it.
type Release struct {
	Scope
	Label string `json:"label,omitempty"` // of the holds that it ends; "": any
	Seen  Seen   `json:"seen,omitempty"`
	// IsResent says that it has waited at its client since an earlier connection. It has no Seen.
	IsResent bool `json:"resent,omitempty"`

	Token string `json:"token,omitempty"` // the name of its sender's token
	// SparesOthers says that it leaves the lock-outs of other tokens, because its own has one.
	SparesOthers bool `json:"spares_others,omitempty"`
}

// Among returns the release as it acts on some holds.
func (r *Release) Among(list List) *Release {
	narrowed := *r
	hasOwn := slices.ContainsFunc(list, func(h Hold) bool { return h.IsLockout() && h.Token == r.Token && r.SelectsLabel(h) })
	narrowed.SparesOthers = r.SparesOthers || hasOwn
	return &narrowed
}

// SelectsLabel reports whether the release has no label, or that of a hold.
func (r *Release) SelectsLabel(h Hold) bool { return r.Label == "" || r.Label == h.Label }

// Spares reports whether a hold is another token's lock-out that the release leaves.
func (r *Release) Spares(h Hold) bool { return r.SparesOthers && h.IsLockout() && h.Token != r.Token }

// IsFor reports whether the release is meant for a hold of a robot in its scope, whenever that began.
func (r *Release) IsFor(h Hold) bool {
	unlocks := !protocol.IsPattern(r.Pattern) || r.Pattern == h.Pattern
	return (unlocks || !h.IsLockout()) && r.SelectsLabel(h) && !r.Spares(h)
}

// Ends reports whether the release ends a hold of a robot in its scope.
func (r *Release) Ends(h Hold) bool { return r.IsFor(h) && r.Seen.Has(h.Stamp) }

// Request is a hold, take or release as its broker has accepted it. Other commands have the zero value.
type Request struct {
	Hold    *Hold    `json:"hold,omitempty"`
	Release *Release `json:"release,omitempty"`
}
