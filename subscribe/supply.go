package subscribe

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"callboard/subscribe/condition"
	"callboard/subscribe/internal/health"
	"callboard/subscribe/view"
)

// Supply is a robot's Sight, and what only its readings show. Brokers exchange it as JSON.
type Supply struct {
	view.Sight
	// Fields are the custom fields that the robot has published, sorted. nil: not known.
	Fields []string `json:"fields,omitzero"`
	// Failures are the errors of the conditions that fail at present, by Subscription.Digest.
	Failures map[uint64]string `json:"failures,omitempty"`
	// Validity describes recent readings, by device. It is immutable.
	Validity map[string]*ValiditySamples `json:"validity,omitempty"`
	// Fleet is what the fleet functions lack at the robot's ticks, by condition.FleetCall.Key.
	Fleet map[uint64]condition.Lack `json:"fleet,omitzero"`
	// Windows are the invalid samples in the windows of installed conditions, by Subscription.Digest.
	Windows map[uint64]condition.Lack `json:"windows,omitempty"`
}

// Supply returns what the robot supplies. SessionConfig.Sight is called when it changes.
func (s *Session) Supply() Supply {
	out := Supply{Sight: s.Sight(), Fleet: health.ReportedFaults(&s.eval.lacks.Fleet), Failures: s.eval.lacks.Failures(digest)}
	out.Unplaced = out.Unplaced && !s.feed.robot.IsResetting() // no condition is tested then
	out.Validity, out.Fields = s.feed.health.Describe(&out.Sight)
	if windows := health.ReportedFaults(&s.eval.lacks.Windows); len(windows) > 0 {
		out.Windows = windows
	}
	return out
}

// Fails returns the error of a subscription's condition, if it has failed within the last second
// of readings. It needs SessionConfig.Sight.
func (s *Session) Fails(sub *Subscription) (message string, failed bool) {
	return s.eval.lacks.Failure(sub.program.Text())
}

func digest(text string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(text))
	return h.Sum64()
}

// Digest identifies the condition in Supply.Failures and Supply.Windows.
func (s *Subscription) Digest() uint64 { return digest(s.program.Text()) }

// Shape returns a string that is equal for subscriptions that select the same robots and,
// failures, windows and other robots aside, lack the same inputs.
func (s *Subscription) Shape() string {
	text := s.program.Text()
	if !strings.Contains(text, "robot") { // otherwise the robot's name may decide it
		text = ""
	}
	return fmt.Sprintf("%d %d %t %v %v %q %q %q %q %q", s.program.Inputs(), s.Kinds(), s.OnTicks(), s.program.Needs(), s.fleetKeys(), s.Spec.Robots, s.Allowed, s.Spec.Devices, s.InputTopics(), text)
}

// Candidates returns names among which are all robots that the subscription concerns. It
// reports false if any name may do.
func (s *Subscription) Candidates() ([]string, bool) {
	if names := s.Spec.Robots; len(names) > 0 && !slices.ContainsFunc(names, func(p string) bool { return !literal(p) }) {
		return names, true
	}
	return s.program.Robots()
}

// Excludes reports whether the robot's name alone makes the condition false.
func (s *Subscription) Excludes(robot string) bool { return s.program.Plan(robot, true).Never }

// SupplyLack is Lack with unpublished custom fields, invalid readings and failures.
func (s *Subscription) SupplyLack(robot string, from *Supply) condition.Lack {
	if l := s.Lack(robot, from.Sight); l != (condition.Lack{}) {
		return l
	}
	for _, name := range s.program.CustomFields() {
		if _, published := slices.BinarySearch(from.Fields, name); !published && from.Fields != nil {
			return condition.Lack{Cause: condition.NoReading, Of: "custom." + name}
		}
	}
	if l := s.validityLack(from); l.Cause != "" && !s.Excludes(robot) {
		return l
	}
	if l := s.fleetLack(from); l.Cause != "" && !s.Excludes(robot) {
		return l
	}
	if len(from.Failures)+len(from.Windows) == 0 {
		return condition.Lack{}
	}
	if message, failed := from.Failures[s.Digest()]; failed {
		return condition.Lack{Cause: condition.Failed, Of: message}
	}
	return from.Windows[s.Digest()]
}

// validityLack returns the first field or sector that is invalid on a needed device.
func (s *Subscription) validityLack(from *Supply) condition.Lack {
	needs := s.program.Needs()
	for i := range needs {
		need := &needs[i]
		for _, d := range from.Devices {
			if d.Kind != need.Kind.String() || !d.Directions.Cover(&need.Need) {
				continue
			}
			samples := from.Validity[d.Name]
			if samples == nil || health.Finding(samples, &need.Need) != view.Invalid || !s.NeedsDevice(from.Sight, d) {
				continue
			}
			if samples[1].LacksDirection(&need.Need) {
				return condition.Unmounted(d.Name)
			}
			return need.Unmet(d.Name)
		}
	}
	return condition.Lack{}
}

// ValiditySamples describe three recent readings of a device, oldest first.
type ValiditySamples = health.ValiditySamples
