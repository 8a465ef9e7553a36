// Package reset puts simulated robots back at their start, and begins a new trial in their worlds.
// See DESIGN.md.
package reset

import (
	"time"

	"callboard/subscribe/protocol"
)

// Phase is a part of a reset. All brokers of a world finish one before any begins the next.
type Phase string

// The phases, in order.
const (
	Survey  Phase = "survey"  // list the robots; it concerns all worlds, and changes nothing
	Claim   Phase = "claim"   // wait for other resets of the world, and stop the robots
	Suspend Phase = "suspend" // end the trial
	Place   Phase = "place"   // put the models back, and await readings that show it
	Begin   Phase = "begin"   // begin the next trial with the next step
	Finish  Phase = "finish"  // await its first readings, and end the claim
)

// Models says which models are put back besides the selected robots.
type Models string

// The selections.
const (
	NoModels  Models = ""
	Objects   Models = "objects" // those that are not robots
	AllModels Models = "all"     // also robots that no broker reads
)

// Step asks one broker for one phase.
type Step struct {
	Phase  Phase         `json:"phase"`
	ID     string        `json:"id,omitempty"` // of the reset
	World  string        `json:"world,omitempty"`
	Within time.Duration `json:"within"` // what is left of the ttl

	Pattern string   `json:"pattern,omitempty"` // for Survey
	Robots  []string `json:"robots,omitempty"`  // for Claim: the broker's selected ones
	Trial   uint32   `json:"trial,omitempty"`   // for Suspend: the next one
	Models  Models   `json:"models,omitempty"`  // for Place
	After   float64  `json:"after,omitempty"`   // for Begin: the highest Report.Stamp
}

// TimeLeft returns how long a broker has for the step. One robot that uses up the ttl must not
// leave the others without their first reading of the trial.
func (s Step) TimeLeft() time.Duration {
	if s.Phase == Finish {
		return max(s.Within, Grace/4)
	}
	return max(s.Within, 0)
}

// Report is a broker's answer to a Step.
type Report struct {
	Members  []Member               `json:"members,omitempty"`  // for Survey
	Trial    uint32                 `json:"trial,omitempty"`    // for Claim: the present one
	Stopped  int                    `json:"stopped,omitempty"`  // for Claim: the number of robots
	Stamp    float64                `json:"stamp,omitempty"`    // for Place: the simulated time at its end, in s
	Warnings []string               `json:"warnings,omitempty"` // for Place
	Results  []protocol.RobotResult `json:"results,omitempty"`  // for Finish
}

// Member is a robot of a world.
type Member struct {
	Name        string `json:"name"`
	World       string `json:"world,omitempty"`
	IsSimulated bool   `json:"simulated,omitempty"`
	IsPublished bool   `json:"published,omitempty"` // it takes no commands, so only the token must cover it
	// Refusal says why it cannot be reset. Only those that the pattern selects are examined.
	Refusal *protocol.ErrorInfo `json:"refusal,omitempty"`

	Broker   string `json:"-"`
	IsAbsent bool   `json:"-"` // its broker has not answered the survey
}

// Refusal returns the Member.Refusal for an error, which may be nil.
func Refusal(err error) *protocol.ErrorInfo { return protocol.NewRobotResult("", nil, err).Error }
