package robots

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/explain"
	"callboard/internal/sorting"
	"callboard/subscribe"
	"callboard/subscribe/view"
)

// maxTriedComponents bounds the evaluations that look for the components that make a rule true.
const maxTriedComponents = 16

var componentList = regexp.MustCompile(`topic\([^()]*\)\s*\.components\b`)

// blameComponents names the diagnostic components that keep a rule active, and forget if that ends it.
func (e *explanation) blameComponents(rule *explain.Rule, sub *subscribe.Subscription) {
	if !componentList.MatchString(sub.Spec.Condition) {
		return
	}
	faulty, inherited := e.faultyComponents(sub)
	if len(faulty) == 0 || e.holdsWithout(sub, faulty) {
		return
	}
	var culprits []view.LastingError
	for i := range min(len(faulty), maxTriedComponents) {
		others := slices.Delete(slices.Clone(faulty), i, i+1)
		if e.holdsWithout(sub, others) {
			culprits = append(culprits, faulty[i])
		}
	}
	isFreedByForget := len(inherited) > 0 && !e.holdsWithout(sub, inherited)
	if culprits == nil { // it takes several, or a window hides the value
		culprits = faulty
		isFreedByForget = isFreedByForget && !hasLiveWorst(faulty, inherited)
	}
	rule.Components = explain.DescribeComponents(culprits)
	if isFreedByForget {
		rule.Remedy = explain.ComponentRemedy(e.robot.name)
	}
}

// hasLiveWorst reports whether one of the faulty components with the highest level is not inherited.
func hasLiveWorst(faulty, inherited []view.LastingError) bool {
	return slices.ContainsFunc(faulty, func(c view.LastingError) bool {
		isSame := func(old view.LastingError) bool { return old.Name == c.Name && old.Hardware == c.Hardware }
		return c.Level == faulty[0].Level && !slices.ContainsFunc(inherited, isSame)
	})
}

// faultyComponents returns the warnings and errors on a condition's topics, worst first, and those
// of them that forget would drop.
func (e *explanation) faultyComponents(sub *subscribe.Subscription) (faulty, inherited []view.LastingError) {
	var f forgettable
	var byTopic map[string][]view.LastingError
	e.betweenReadings(func(func() bool) {
		f = e.robot.previewForget()
		byTopic = subscribe.LastingErrors(e.robot.views()[0])
	})
	for _, d := range f.sight.Devices {
		if sub.NeedsDevice(f.sight, d) {
			faulty = append(faulty, byTopic[d.Name]...)
		}
	}
	sorting.SortStableFunc(faulty, func(a, b view.LastingError) int { return int(b.Level) - int(a.Level) })
	// Forget offers components by name, so a replacement with a fault hides which of the two is inherited.
	unoffered := map[string]int{}
	for _, c := range faulty {
		unoffered[forgetName(c)]++
	}
	for _, name := range f.faults {
		unoffered[name]--
	}
	for _, c := range faulty {
		if unoffered[forgetName(c)] <= 0 {
			inherited = append(inherited, c)
		}
	}
	return faulty, inherited
}

func forgetName(c view.LastingError) string { return "component " + strconv.Quote(c.Name) }

// holdsWithout reports whether a condition is known to be true without some components.
func (e *explanation) holdsWithout(sub *subscribe.Subscription, left []view.LastingError) bool {
	tests := []string{"true"}
	for _, c := range left {
		tests = append(tests, fmt.Sprintf("(.name != %q || .hardware_id != %q)", c.Name, c.Hardware))
	}
	spec := sub.Spec
	spec.Condition = componentList.ReplaceAllStringFunc(spec.Condition, func(list string) string {
		return "filter(" + list + ", " + strings.Join(tests, " && ") + ")"
	})
	matcher := e.owner.config.RuleMatcher
	filtered, problem := matcher.Compile(spec)
	if problem != nil {
		return false
	}
	x, problem := matcher.NewExplainer(filtered)
	if problem != nil {
		return false
	}
	var result subscribe.Explanation
	e.betweenReadings(func(isOverdue func() bool) {
		result, _ = query.ExplainRule(e.robot.core, x.WithCurrentInputs(), isOverdue)
	})
	return result.Value != nil && *result.Value
}
