package experiment

import (
	"strings"
	"time"

	"callboard/cmd/callboard/internal/safetext"
	"callboard/subscribe/query"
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

// Result is the result of one seed.
type Result struct {
	Seed     uint64                       `json:"seed"`
	Outcome  Outcome                      `json:"outcome"`
	Digest   string                       `json:"digest"`
	Measures map[string]*query.Statistics `json:"measures"` // nil for a measure without values

	Rule      string   `json:"rule,omitempty"`
	Robot     string   `json:"robot,omitempty"`
	Time      *float64 `json:"time,omitempty"` // simulated s; nil for Pass
	Message   string   `json:"message,omitempty"`
	Stderr    string   `json:"stderr,omitempty"` // of the controller
	Recording string   `json:"recording,omitempty"`

	Warnings []string `json:"warnings,omitempty"`

	// Repeat and View are command lines, which the caller fills in.
	Repeat string `json:"repeat,omitempty"`
	View   string `json:"view,omitempty"`

	Took time.Duration `json:"-"` // wall time
}

// Details returns the lines that follow the Message of a trial that did not pass.
func (r *Result) Details() (lines []string) {
	for line := range strings.Lines(r.Stderr) {
		lines = append(lines, "stderr: "+safetext.Line(strings.TrimRight(line, "\r\n")))
	}
	if r.Repeat != "" {
		lines = append(lines, "repeat: "+r.Repeat)
	}
	if r.View != "" {
		lines = append(lines, "view:   "+r.View)
	}
	return lines
}
