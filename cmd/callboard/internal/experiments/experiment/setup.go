package experiment

import (
	"slices"

	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/setup"
	"callboard/internal/problem"
)

// setupWarnings returns the warnings about a set-up that need no trial. robots is nil if the
// controller may add some.
func setupWarnings(c *Config, floor setup.Floor, robots []string) []string {
	facts := patternFacts(c, robots)
	facts.Floors = []setup.Floor{floor}
	facts.Devices = scenario.SimulatedDevices(c.Scenario.Config, c.world, c.Plan)
	return warningTexts(slices.Concat(floor.Warnings(), setup.Warnings(facts)))
}

// patternWarnings returns the warnings that depend on the names of the robots.
func patternWarnings(c *Config, robots []string) []string {
	known := setup.Warnings(patternFacts(c, nil))
	warnings := setup.Warnings(patternFacts(c, robots))
	return warningTexts(slices.DeleteFunc(warnings, func(w problem.Problem) bool { return slices.Contains(known, w) }))
}

func patternFacts(c *Config, robots []string) setup.Facts {
	return setup.Facts{Config: c.Scenario.Config, Robots: robots, Conditions: c.Conditions()}
}

// Conditions returns the expressions of Rules and Measures, labelled with their flags.
func (c *Config) Conditions() (all []setup.Condition) {
	for _, rule := range c.Rules {
		all = append(all, setup.Condition{Label: "--" + string(rule.Expect), Text: rule.When})
	}
	for _, measure := range c.Measures {
		all = append(all, setup.Condition{Label: "--measure " + measure.Name, Text: measure.Expression})
	}
	return all
}

// warningTexts words warnings for a caller that adds "warning".
func warningTexts(warnings problem.List) (texts []string) {
	for _, w := range warnings {
		w.Warning = false
		texts = append(texts, w.Error())
	}
	return texts
}
