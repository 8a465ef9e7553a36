package simcmd

import (
	"slices"

	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/scenarios/setup"
)

// settings returns the configuration of one broker. Its rules may select any of the demo's robots.
func (d *demoRun) settings(change func(*config.Config), robots []string, floor setup.Floor) (*config.Config, error) {
	in := cmdconfig.BrokerInputs(d.c, change)
	in.OtherRobots = true
	resolved, err := cmdconfig.Resolve(d.env, in)
	if err != nil {
		return nil, err
	}
	c := resolved.Config
	facts := setup.Facts{Config: c, Robots: slices.Concat(robots, c.RobotNames()), Floors: []setup.Floor{floor}}
	warnings := slices.Concat(c.UnusedRules(facts.Robots), floor.Warnings(), setup.Warnings(facts))
	return c, d.env.Problems(d.env.Fresh(warnings))
}
