package experiment

import (
	"fmt"
	"strings"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/experiments/clips"
	"callboard/cmd/callboard/internal/experiments/limiting"
	"callboard/internal/safetext"
)

// Outcome is how a trial ended.
type Outcome string

// Outcomes of a trial.
const (
	Pass    Outcome = "pass"
	Fail    Outcome = "fail"    // a rule was broken
	Timeout Outcome = "timeout" // the controller hung
	Error   Outcome = "error"   // the controller crashed, or the trial could not be judged
)

// Result is the result of one seed and combination.
type Result struct {
	Seed    uint64  `json:"seed"`
	Outcome Outcome `json:"outcome"`
	Digest  string  `json:"digest"`
	Measured
	Rules    []RuleResult `json:"rules"`    // none if the run did not reach its end
	Distance float64      `json:"distance"` // m, driven by the selected robots together

	Collisions int `json:"collisions"` // of the selected robots together, as the simulator counts them

	World       string         `json:"world"`
	Parameters  map[string]any `json:"parameters"` // Combination.Values
	Combination Combination    `json:"-"`
	Robots      []RobotResult  `json:"-"` // the selected ones, with Config.PerRobot

	Rule      string   `json:"rule,omitempty"`
	Robot     string   `json:"robot,omitempty"`
	Time      *float64 `json:"time,omitempty"` // simulated s; nil for Pass
	Message   string   `json:"message,omitempty"`
	Stderr    string   `json:"stderr,omitempty"` // of the controller
	Recording string   `json:"recording,omitempty"`

	PlayerOutput string `json:"player_output,omitempty"` // the last lines of a Player process that has failed

	Clips     []clips.File `json:"clips,omitempty"`      // that keep has not deleted
	LostClips []string     `json:"lost_clips,omitempty"` // why clips, or parts of them, were not written

	Warnings []string `json:"warnings,omitempty"`

	// Repeat, View and Why are command lines, which the caller fills in.
	Repeat string `json:"repeat,omitempty"`
	View   string `json:"view,omitempty"`
	Why    string `json:"why,omitempty"`

	Took time.Duration `json:"-"` // wall time

	Earlier Earlier `json:"-"` // with Config.Resume

	broken judge.Rule // that decided the outcome, if any
}

func (r *Result) identify(c *Config) {
	r.World = c.WorldName()
	r.Combination = c.combination
	r.Parameters = c.combination.Values()
}

// Name returns the combination and the seed, such as "team=10 SPEED=0.3 seed 4".
func (r *Result) Name() string {
	return strings.TrimSpace(fmt.Sprint(r.Combination, " seed ", r.Seed))
}

// Moment returns Time as a decimal number, or "" if there is none.
func (r *Result) Moment() string { return Cell{Value: r.Time}.Text() }

// Judged reports whether the trial passed or failed, and did not end in an error or a timeout.
func (r *Result) Judged() bool { return r.Outcome == Pass || r.Outcome == Fail }

// RuleResult is the outcome of one rule.
type RuleResult struct {
	Name     string           `json:"name"`
	Rule     string           `json:"rule"`
	Outcome  judge.Outcome    `json:"outcome"`
	Coverage float64          `json:"coverage"` // from 0 to 1
	Blind    []judge.Blind    `json:"blind"`
	Latch    bool             `json:"latch,omitempty"`
	Limit    *limiting.Report `json:"limit,omitempty"` // nil for a rule without a limit or a latch
	// Time is the time in s by which an Eventually rule had held for each robot; nil unless such a rule passed.
	Time *float64 `json:"time,omitempty"`
}

// RuleResults returns the outcomes as run and query print them. The verdict's first rules are
// the configured ones, whose limits the robots have followed.
func RuleResults(v judge.Verdict, configured []config.Rule, robots []*limiting.Robot) []RuleResult {
	all := make([]RuleResult, len(v.Rules))
	for i, r := range v.Rules {
		all[i] = RuleResult{Name: r.Rule.Name, Rule: r.Rule.String(), Outcome: r.Outcome, Coverage: r.Coverage.Share, Blind: append([]judge.Blind{}, r.Coverage.Blind...)}
		all[i].Time = arrivalTime(v, r)
		if i < len(configured) && configured[i].Restricts() {
			all[i].Limit = limiting.NewReport(i, robots)
			all[i].Latch = configured[i].Latch
		}
	}
	return all
}

// Coverage returns the lowest coverage of the rules. It reports false if there are none.
func (r *Result) Coverage() (lowest judge.Coverage, ok bool) {
	lowest.Share = 1
	for _, rule := range r.Rules {
		if rule.Outcome != judge.Skip {
			lowest.Share, ok = min(lowest.Share, rule.Coverage), true
		}
	}
	return lowest, ok
}

// Details returns the lines that follow the Message of a trial that did not pass.
func (r *Result) Details() (lines []string) {
	for line := range strings.Lines(r.Stderr) {
		lines = append(lines, "stderr: "+safetext.Line(strings.TrimRight(line, "\r\n")))
	}
	for line := range strings.Lines(r.PlayerOutput) {
		lines = append(lines, "player: "+safetext.Line(strings.TrimRight(line, "\r\n")))
	}
	if r.Repeat != "" {
		lines = append(lines, "repeat: "+r.Repeat)
	}
	if r.View != "" {
		lines = append(lines, "view:   "+r.View)
	}
	if r.Why != "" {
		lines = append(lines, "why:    "+r.Why)
	}
	return lines
}
