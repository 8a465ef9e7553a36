// Package freshness says for how long a rule takes a reading for current. The judge applies that
// to the rule's own robot, and other robots to the arguments of its fleet functions.
package freshness

import (
	"cmp"
	"encoding/json"
	"math"

	"callboard/subscribe/input"
	"callboard/subscribe/view"
)

// FirstTimeout is how long, in s, a recorded device's first reading counts for a rule without a
// limit. A limit cannot wait that long to learn the period.
const FirstTimeout = 3

// Policy is what a rule asks of its inputs. Brokers exchange it as JSON.
type Policy struct {
	Timeout float64 `json:"timeout,omitempty"` // s; default: by the device's period
	// Timeouts replaces Timeout for some inputs, by topic, device, interface or kind.
	Timeouts map[string]float64 `json:"timeouts,omitempty"`
	Limits   bool               `json:"limits,omitempty"` // the rule restricts a robot
	Latches  bool               `json:"latches,omitempty"`
}

// Need returns what the policy asks of a device on a kind of server.
func (p Policy) Need(d view.Source, server input.Server, live bool) input.Need {
	named := cmp.Or(p.topicTimeout(d), p.Timeouts[d.Name], p.Timeouts[d.Interface], p.Timeouts[d.Kind])
	need := input.Need{
		Timeout:  cmp.Or(named, p.Timeout),
		Blanket:  named == 0 && p.Timeout != 0,
		RealTime: p.Limits && server != input.SimulatedServer, // round trips show its pauses in time
		Prompt:   p.Limits,
	}
	if !p.Limits && !live {
		need.First = FirstTimeout
	}
	return need
}

// topicTimeout returns the shortest timeout that names a topic, or 0.
func (p Policy) topicTimeout(d view.Source) (seconds float64) {
	for name, timeout := range p.Timeouts {
		if d.HasTopic(name) && (seconds == 0 || timeout < seconds) {
			seconds = timeout
		}
	}
	return seconds
}

// Encode returns a string that is equal for equal policies.
func (p Policy) Encode() string {
	finite := Policy{Timeout: finiteTimeout(p.Timeout), Timeouts: map[string]float64{}, Limits: p.Limits, Latches: p.Latches}
	for name, timeout := range p.Timeouts {
		finite.Timeouts[name] = finiteTimeout(timeout)
	}
	text, _ := json.Marshal(finite) // finite numbers always encode
	return string(text)
}

// finiteTimeout returns a finite number that input.Need takes as it does the given one.
func finiteTimeout(seconds float64) float64 {
	if seconds > 0 {
		return min(seconds, math.MaxFloat64)
	}
	return 0
}

// Decode reverses Encode.
func Decode(text string) (*Policy, error) {
	p := new(Policy)
	return p, json.Unmarshal([]byte(text), p)
}
