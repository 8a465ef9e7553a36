package explain

import (
	"fmt"
	"regexp"
	"slices"

	"callboard/bridge/robots/why"
	"callboard/subscribe"
	"callboard/subscribe/input/remedy"
)

var guessedSetting = regexp.MustCompile(`^((device|topic)\.(.+))\.(?:events|period) = \S+$`)

// Guesses words the guesses that concern a question: all for a motion, or else those of its rule.
// undeclared names the published robots that are not declared as such.
func Guesses(q why.Question, guesses []subscribe.Guess, undeclared ...string) (all []why.Guess) {
	for _, g := range guesses {
		parts := guessedSetting.FindStringSubmatch(g.Setting)
		if parts == nil || q.Condition != "" && q.Condition != g.Rule {
			continue
		}
		key := parts[1]
		worded := why.Guess{Rule: g.Rule, Table: remedy.RobotTable(g.Robot), Events: key + ".events = true", Stream: g.Setting}
		guessed := "is a stream"
		if g.Setting == worded.Events {
			guessed = "reports only changes"
			worded.Stream = key + ".events = false"
		}
		worded.Message = fmt.Sprintf("rule %q rests on the guess that %s %s of %s %s", g.Rule, parts[2], parts[3], g.Robot, guessed)
		if slices.Contains(undeclared, g.Robot) {
			worded.Published = "published = true"
		}
		all = append(all, worded)
	}
	return all
}
