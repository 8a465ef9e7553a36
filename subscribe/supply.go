package subscribe

import (
	"fmt"
	"hash/fnv"
	"maps"
	"math"
	"slices"
	"strings"

	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// Supply is a robot's Sight, and what only its readings show. Brokers exchange it as JSON.
type Supply struct {
	view.Sight
	// Fields are the custom fields that the robot has published, sorted. nil: not known.
	Fields []string `json:"fields,omitzero"`
	// Failures are the errors of the conditions that fail at present, by Subscription.Digest.
	Failures map[uint64]string `json:"failures,omitempty"`
	// Validity describes recent readings, by device. It is immutable. Older brokers do not send it.
	Validity map[string]*ValiditySamples `json:"validity,omitempty"`
	// Fleet is what the fleet functions lack at the robot's ticks, by condition.FleetCall.Key.
	// It is nil from a broker that has no fleet functions.
	Fleet map[uint64]condition.Lack `json:"fleet,omitzero"`
}

const (
	maxSuppliedFields = 1024 // with more, any field may have been published
	maxFailing        = 256  // conditions of one robot; the others get only their error
	recovery          = 1    // s of readings without a failure that end it
)

// supplied is the state behind a Supply. It is kept only with SessionConfig.Sight.
type supplied struct {
	fields  map[string]bool
	failing map[string]*failing // by condition

	validity       map[string]*ValiditySamples
	sampledAt      float64 // s
	sampledChanges uint64  // of the robot, at the last review
}

// failing is the latest failure of a condition.
type failing struct {
	message string
	fresh   bool // the current reading has failed
	device  string
	time    float64 // s
}

// Supply returns what the robot supplies. SessionConfig.Sight is called when it changes.
func (s *Session) Supply() Supply {
	out := Supply{Sight: s.Sight(), Fleet: s.fleetLacks()}
	s.markOutages(out.Devices)
	out.Validity = s.supplied.validity
	if len(s.supplied.fields) < maxSuppliedFields {
		out.Fields = slices.Sorted(maps.Keys(s.supplied.fields))
	}
	for text, f := range s.supplied.failing {
		if out.Failures == nil {
			out.Failures = map[uint64]string{}
		}
		out.Failures[digest(text)] = f.message
	}
	return out
}

// supplyChanged makes publishSight call SessionConfig.Sight.
func (s *Session) supplyChanged() { s.sighted = math.MaxUint64 }

func (s *Session) noteFields(c *view.Custom) {
	if s.supplied.fields == nil {
		s.supplied.fields = map[string]bool{}
	}
	for name := range c.Names {
		if !s.supplied.fields[name] && len(s.supplied.fields) < maxSuppliedFields {
			s.supplied.fields[strings.Clone(name)] = true
			s.supplyChanged()
		}
	}
}

// noteFailure records that a condition has failed for the current reading.
func (s *Session) noteFailure(p *condition.Program, message func() string) {
	if f := s.supplied.failing[p.Text()]; f != nil {
		f.fresh = true
	} else if s.config.Sight != nil && len(s.supplied.failing) < maxFailing {
		if s.supplied.failing == nil {
			s.supplied.failing = map[string]*failing{}
		}
		s.supplied.failing[p.Text()] = &failing{message: message(), fresh: true}
		s.supplyChanged()
	}
}

// reviewFailures ends the failures that a device's readings no longer repeat.
func (s *Session) reviewFailures(a *view.Arrival) {
	for text, f := range s.supplied.failing {
		if f.fresh {
			f.fresh, f.device, f.time = false, a.Name, a.Time
		} else if f.device == a.Name && !(math.Abs(a.Time-f.time) < recovery) {
			delete(s.supplied.failing, text)
			s.supplyChanged()
		}
	}
}

// Fails returns the error of a subscription's condition, if it has failed within the last second
// of readings. It needs SessionConfig.Sight.
func (s *Session) Fails(sub *Subscription) (message string, failed bool) {
	if f := s.supplied.failing[sub.program.Text()]; f != nil {
		return f.message, true
	}
	return "", false
}

func digest(text string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(text))
	return h.Sum64()
}

// Digest identifies the condition in Supply.Failures.
func (s *Subscription) Digest() uint64 { return digest(s.program.Text()) }

// Shape returns a string that is equal for subscriptions that select the same robots and,
// failures and other robots aside, lack the same inputs.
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
	if len(from.Failures) > 0 {
		if message, failed := from.Failures[s.Digest()]; failed {
			return condition.Lack{Cause: condition.Failed, Of: message}
		}
	}
	return condition.Lack{}
}
