package main

import (
	"slices"

	"callboard/bridge/config"
	"callboard/player/problem"
)

// settings returns the configuration of one broker. Its rules may select any of the demo's robots.
func (d *demoRun) settings(change func(*config.Config), robots []string, wander bool) (*config.Config, error) {
	in := brokerInputs(d.c, change)
	in.OtherRobots = true
	resolved, err := d.p.resolve(in)
	if err != nil {
		return nil, err
	}
	c := resolved.Config
	warnings := c.UnusedRules(slices.Concat(robots, c.RobotNames()))
	if wander && slices.ContainsFunc(c.Rules, func(r config.Rule) bool { return r.Restricts() }) {
		warnings.Warnf(problem.Place{File: in.ConfigFiles.String()}, "limits apply to the commands of clients and the web UI; a robot that gets none wanders without limits")
	}
	return c, d.p.problems(d.p.fresh(warnings))
}
