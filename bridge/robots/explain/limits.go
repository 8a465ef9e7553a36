package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/drive/motion"
	"callboard/bridge/robots/why"
	"callboard/internal/sorting"
)

// limitReason describes a limit in force. verb is "limits", or another form of it.
func (f *Facts) limitReason(l motion.Limit, verb string) why.Reason {
	var duration string
	bounds := describeBounds(l)
	if i := slices.IndexFunc(f.Rules, func(r Rule) bool { return r.Name == l.Rule }); i >= 0 {
		duration = " (for " + formatSeconds(f.Rules[i].Seconds) + ")"
		if f.Rules[i].IsPrivate {
			bounds = "its velocity"
		}
	}
	rule := f.RuleNamed(l.Rule)
	if l.Blind == "" {
		message := rule.withComponents(fmt.Sprintf("rule %q %s %s%s", l.Rule, verb, bounds, duration))
		return why.Reason{Code: why.Limit, Rule: l.Rule, Message: message, Remedy: rule.Remedy}
	}
	if strings.HasPrefix(rule.Lack, l.Blind) { // the rule's state may add a remedy
		l.Blind = rule.Lack
	}
	blind := why.Reason{Code: why.Blind, Rule: l.Rule, Message: fmt.Sprintf("rule %q is blind%s and %s %s: %s", l.Rule, duration, verb, bounds, l.Blind)}
	if _, command, _ := strings.Cut(l.Blind, "place the robot with "); command != "" {
		blind.Remedy = "Find out where the robot is, relative to its origin, and run " + strings.TrimSuffix(command, ")") + "."
	} else if rule.Remedy != "" {
		blind.Remedy = rule.Remedy
	} else if rule.mayBeForOtherRobots() {
		blind.Remedy = "Restore that input. If the rule is not meant for this robot, set its robots."
	} else if !strings.HasSuffix(l.Blind, "still filling") { // that only takes time
		blind.Remedy = restoreInput
	}
	return blind
}

// mayBeForOtherRobots reports whether it is safe to suggest exempting the robot: the rule is no
// latch, and needs a sensor that the robot never had.
func (r Rule) mayBeForOtherRobots() bool {
	wasLost := strings.Contains(r.Lack, "missing since")
	awaitsPublisher := strings.Contains(r.Lack, "nothing has published")
	return r.LacksDevice && !r.Latches && !wasLost && !awaitsPublisher
}

func (f *Facts) limitReasons(limits []motion.Limit) (all []why.Reason) {
	for _, l := range limits {
		all = append(all, f.limitReason(l, "limits"))
	}
	return all
}

// reductionReasons explains why the velocity that was sent is lower than the one asked for.
func (f *Facts) reductionReasons() []why.Reason {
	account := &f.Live.Account
	if account.LimitedBy == nil {
		return nil
	}
	allowedBy := func(l motion.Limit) motion.Twist { return motion.Within(account.Asked, []motion.Limit{l}) }
	binding := slices.DeleteFunc(slices.Clone(account.Limits), func(l motion.Limit) bool { return allowedBy(l) == account.Asked })
	sorting.SortStableFunc(binding, func(a, b motion.Limit) int {
		return cmp.Compare(rateOf(velocityOf(allowedBy(a))), rateOf(velocityOf(allowedBy(b))))
	})
	reasons := f.limitReasons(binding)
	allowed := velocityOf(motion.Within(account.Asked, binding))
	sent := velocityOf(account.Sent)
	if allowed.String() == sent.String() {
		return reasons
	}
	earlier := why.Reason{
		Code:    why.EarlierLimit,
		Message: fmt.Sprintf("an earlier limit of %s reduced its velocity to %s, and a velocity never rises by itself", nameRules(account.LimitedBy), sent),
		Remedy:  "Send the velocity again.",
	}
	return append([]why.Reason{earlier}, reasons...)
}

func (f *Facts) pauseReasons() []why.Reason {
	account := &f.Live.Account
	pause := why.Reason{
		Code:    why.PausedGoal,
		Message: fmt.Sprintf("its goal is paused by %s", nameRules(account.PausedBy)),
		Remedy:  fmt.Sprintf("It resumes by itself if the limit ends within %.0f s of the start of the pause.", motion.LongestPause.Seconds()),
	}
	return append([]why.Reason{pause}, f.limitReasons(account.Limits)...)
}

// nameRules returns a phrase such as `rules "a" and "b"`.
func nameRules(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = strconv.Quote(name)
	}
	switch len(names) {
	case 0:
		return "a rule"
	case 1:
		return "rule " + quoted[0]
	}
	return "rules " + strings.Join(quoted, " and ")
}
