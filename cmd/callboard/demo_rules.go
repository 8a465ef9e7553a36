package main

import (
	"slices"

	"callboard/bridge/config"
)

// settings returns the configuration of one broker. Its rules may select any of the demo's robots.
func (d *demoRun) settings(change func(*config.Config), robots []string) (*config.Config, error) {
	in := brokerInputs(d.c, change)
	in.OtherRobots = true
	resolved, err := d.p.resolve(in)
	if err != nil {
		return nil, err
	}
	c := resolved.Config
	warnings := c.UnusedRules(slices.Concat(robots, c.RobotNames()))
	return c, d.p.problems(d.p.fresh(warnings))
}
