package experiment

import (
	"fmt"
	"strings"

	"callboard/bridge/recording"
	"callboard/internal/problem"
)

// describe returns what a recording stores about its trial.
func (e *Experiment) describe(t *trial, r *Result) *recording.Trial {
	return &recording.Trial{
		World: r.World, Seed: r.Seed, Parameters: r.Parameters, Experiment: e.checksum(), Digest: r.Digest, Robots: t.robots,
		Outcome: string(r.Outcome), Warnings: t.warnings, Sweep: e.config.Describe(), Sources: e.sources, Result: encodeResult(&e.config, r),
	}
}

// Describe returns what all trials of the sweep have in common.
func (c *Config) Describe() recording.Sweep {
	s := recording.Sweep{Settings: c.settingsText(), Duration: c.Duration.Seconds(), HasController: c.Controller != "", IsStage: c.Stage != nil}
	s.HasUntil = c.Until > 0
	for _, axis := range c.Axes() {
		s.Axes = append(s.Axes, recording.Axis{Name: axis.Name, Values: axis.Values, IsInFiles: c.IsInFiles(axis.Name)})
	}
	return s
}

// settingsText lists the settings of Experiment.checksum, except for the files and the combination.
func (c *Config) settingsText() string {
	parts := []string{fmt.Sprintf("%g s", c.Duration.Seconds())}
	if c.Controller != "" {
		parts = append(parts, "controller "+problem.ShellWord(c.Controller))
	}
	if c.Stage != nil {
		parts = append(parts, "--stage")
	} else if c.Realtime {
		parts = append(parts, "--realtime")
	}
	if c.Wander {
		parts = append(parts, "--wander")
	}
	if c.Scatter {
		parts = append(parts, "--scatter")
	}
	for _, f := range c.Faults {
		parts = append(parts, "--fault "+f.String())
	}
	if c.MinCoverage != nil {
		parts = append(parts, fmt.Sprint("--min-coverage ", *c.MinCoverage))
	}
	rules, _ := c.Scenario.Rules(c.Rules) // newExperiment has checked them
	for _, rule := range rules {
		if c.IsUntil(rule.Name) {
			parts = append(parts, "until "+rule.When)
		} else {
			parts = append(parts, rule.String())
		}
	}
	return strings.Join(parts, ", ")
}
