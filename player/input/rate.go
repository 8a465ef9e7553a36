package input

import (
	"path"
	"strings"

	"callboard/player"
)

// diagnosticsPeriod is how often a node reports its diagnostics by default, in s. Nodes share the
// topic, so shorter gaps between its messages say nothing about the next one.
const diagnosticsPeriod = 1

// Describe takes what is known of a topic before its messages. Some topics report events, however
// evenly they come for a while.
func (in *Input) Describe(t *player.Topic) {
	in.isForeign = t.Foreign
	switch strings.Replace(t.Type, "/msg/", "/", 1) {
	case "rosgraph_msgs/Log", "rcl_interfaces/Log", "rcl_interfaces/ParameterEvent", "lifecycle_msgs/TransitionEvent",
		"nav2_msgs/BehaviorTreeLog", "nav2_msgs/ParticleCloud":
		in.isEventTopic = true
	case "diagnostic_msgs/DiagnosticArray":
		in.leastPeriod = diagnosticsPeriod
	default:
		// AMCL publishes only while the robot moves. Steady topics have the same types.
		name := path.Base(t.Name)
		in.isEventTopic = name == "amcl_pose" || name == "particlecloud"
	}
}

// HasRate reports whether the input reports at a steady rate, rather than with events. A person
// can press a button a few times in a rhythm, and its contact can bounce.
func (in *Input) HasRate() bool {
	stamps := &in.running.period
	switch {
	case in.Declared.IsStream():
		return true
	case in.Declared.Events, in.isEventTopic:
		return false
	case in.Topic && in.rateMemory > 0 && in.delay > MinTimeout: // whatever delays its messages may also make them uneven
		return true
	case in.Topic:
		// A simulated clock advances in steps, so steady messages can have uneven stamps. A burst
		// within one step is not steady.
		return in.isSteadyBy(stamps) || in.isSteadyBy(&in.messages) && stamps.count >= leastSteadyGaps
	case in.Switch:
		return stamps.proven()
	}
	return stamps.regular && (stamps.proven() || stamps.timed)
}

// rememberRate follows each message of a topic.
func (in *Input) rememberRate() {
	const timelyMessages = 8 // without a rate, after which a late one is only an event
	switch {
	case in.delay > MinTimeout && in.rateMemory > 0:
	case in.HasRate():
		in.rateMemory = timelyMessages
	default:
		in.rateMemory = max(0, in.rateMemory-1)
	}
}

// isSteadyBy reports whether one of a topic's periods shows a rate. A switch that has rested needs more evidence.
func (in *Input) isSteadyBy(period *Period) bool {
	hasRested := in.running.period.rested || in.messages.rested
	if in.Switch && hasRested {
		return period.proven()
	}
	return period.steady()
}

// withLeastTimeout returns the need with the default timeout that the input's type implies.
func (in *Input) withLeastTimeout(need Need) Need {
	if need.Timeout == 0 && in.Declared.Period > 0 {
		need.Timeout = need.timeout(in.Declared.Period)
	}
	if need.Timeout == 0 && in.leastPeriod > 0 {
		need.Timeout = need.timeout(max(in.leastPeriod, in.running.period.seconds))
	}
	return need
}
