package config

import (
	"regexp"

	"callboard/internal/problem"
)

// Advice returns warnings about a valid file that a running broker does not repeat: settings that may be
// intended.
func (c *Config) Advice() problem.List {
	k := &checks{c: c}
	k.suggestTurn()
	k.suggestLimit()
	return k.problems
}

// readsButton matches the inputs that a stop button can be. A latch on another input, such as a
// bumper, may have to let the robot drive away while it is true.
var readsButton = regexp.MustCompile(`\b(custom|dio)\b|\btopic\(`)

func (k *checks) suggestLimit() {
	for i, r := range k.c.Rules {
		if r.Latch && r.Limit == nil && readsButton.MatchString(r.When) {
			k.warn(element("rule", i)+".latch", "has no limit, so a release lets the robot drive while the condition is still true; for a stop button, add limit = { speed = 0, turn = 0 }")
		}
	}
}
