package config

import "callboard/internal/problem"

// Warning returns a warning at a key's place in the configuration. The key is given by its
// parts, such as "zones", "dock".
func (c *Config) Warning(text string, key ...string) problem.Problem {
	return c.warningBelow("", key, text)
}

// RuleWarning is like Warning, for a key of the rule with an index.
func (c *Config) RuleWarning(rule int, text string, key ...string) problem.Problem {
	return c.warningBelow(element("rule", rule), key, text)
}

func (c *Config) warningBelow(path string, key []string, text string) problem.Problem {
	for _, part := range key {
		path = join(path, part)
	}
	k := &checks{c: c}
	k.warn(path, text)
	return k.problems[0]
}
