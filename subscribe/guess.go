package subscribe

import (
	"callboard/subscribe/condition"
)

// Guess is an input of a limit or latch that is not declared as events or as a stream.
type Guess struct {
	Rule    string
	Robot   string // that has the input
	Setting string // that would declare the guess; see input.Input.Guess
}

// FleetGuesses yields the robot and setting of each guess in the arguments of a rule's fleet
// functions, at the session's latest tick.
func FleetGuesses(s *Session, sub *Subscription, yield func(robot, setting string)) {
	if s.ticker == nil {
		return
	}
	var env condition.Env
	s.ticker.frames.Lend(&env, sub.isLimit())
	if env.Nearest == nil {
		return
	}
	for _, call := range sub.program.FleetCalls() {
		call.Guesses(env.Nearest, yield)
	}
}

// guess returns the guess about one input of a limit's argument. It prefers the input with a name.
func (l *listing) guess(preferred string) (setting string) {
	if l.policy == nil || !l.policy.Limits {
		return ""
	}
	for i := range l.of.inputs {
		in := &l.of.inputs[i]
		if guess := in.Guess(); guess != "" && (setting == "" || in.Name == preferred) {
			setting = guess
		}
	}
	return setting
}
