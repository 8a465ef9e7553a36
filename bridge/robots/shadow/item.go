// Package shadow has the standby of a pair do with the robots' readings what the
// active has done, behind it. DESIGN.md says how.
package shadow

import (
	"fmt"
	"math"
	"reflect"
	"slices"

	"callboard/bridge/link/frame"
	"callboard/bridge/overlay/api"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/condition"
)

// Item is something that the active has done, beside what it stores: codec lists
// the types. Items are in one order with the records.
type Item interface{ item() }

// Sets says that changes of keys' sets have become visible in a version of the
// matcher. Whole: keys that are not in it have none; More: it goes on in the next one.
type Sets struct {
	Version uint64      `wire:"1"`
	Whole   bool        `wire:"2"`
	More    bool        `wire:"3"`
	Changes []SetChange `wire:"4"`
}

// SetChange is a change of a key's set, as api.Install and Uninstall have it.
type SetChange struct {
	Handle api.Handle          `wire:"1"`
	Ends   bool                `wire:"2"`
	Whole  bool                `wire:"3"`
	Drop   []string            `wire:"4"`
	Put    []*api.Subscription `wire:"5"`
}

// Roster is what has changed of the active's roster, which is not stored: when robots were away,
// and when readings were lost.
type Roster api.Robots

// Tested says up to which message of a device the active has tested those of a
// robot, by a version of the matcher.
type Tested struct {
	Robot   string      `wire:"1"`
	Version uint64      `wire:"2"`
	Device  player.Addr `wire:"3"`
	Mark    Mark        `wire:"4"`
	Topic   string      `wire:"5"` // name and type, if the device is a ROS topic
}

// Flushed says that what a robot's session held for completion was given.
type Flushed struct {
	Robot string `wire:"1"`
}

// Expired says that matches of a robot have gone out without their tick.
type Expired struct {
	Robot       string `wire:"1"`
	HeldMatches int    `wire:"2"` // that still wait
}

func (*Expired) item() {}

// Primed says that the subscriptions of a version of the matcher were tested on a
// robot's latest readings.
type Primed struct {
	Robot   string `wire:"1"`
	Version uint64 `wire:"2"`
}

// Skipped says whose tests the active skips on a robot from now on.
type Skipped struct {
	Robot   string          `wire:"1"`
	Version uint64          `wire:"2"` // of the matcher
	Keys    []subscribe.Key `wire:"3"`
}

func (*Skipped) item() {}

// Anew says that the active's session with a robot has begun, or has ended.
type Anew struct {
	Robot string `wire:"1"`
	Up    bool   `wire:"2"`
}

// Forgot says that the active has carried out a forget of a robot.
type Forgot struct {
	Robot   string   `wire:"1"`
	Sensors []string `wire:"2"` // the missing sensors and transforms that it has dropped
	WasAway bool     `wire:"3"`
	Faults  []string `wire:"4"` // the late inputs and the components whose faults it has ended
}

func (*Forgot) item() {}

// State is all that the active's session with a robot has come to.
type State struct {
	Robot     string              `wire:"1"`
	Version   uint64              `wire:"2"` // of the matcher, behind what was tested
	Held      bool                `wire:"3"` // something is held for completion
	Devices   []DeviceState       `wire:"4"`
	Policies  []subscribe.Policy  `wire:"5"`
	Histories []subscribe.History `wire:"6"`
	Published []Published         `wire:"10"`
	NoPlayer  bool                `wire:"11"` // the robot exists only through its publishers
	World     string              `wire:"12"`
	Skipped   []subscribe.Key     `wire:"13"` // whose tests are skipped
	Trial     *Trial              `wire:"14"` // nil for a published robot
}

// DeviceState is the newest of a device.
type DeviceState struct {
	Addr     player.Addr `wire:"1"`
	Mark     Mark        `wire:"2"`
	Messages []Message   `wire:"3"`
	Topic    string      `wire:"4"` // as in Tested
}

// Message is a DATA message of a device, as it came.
type Message struct {
	Subtype uint8   `wire:"1"`
	Time    float64 `wire:"2"`
	Body    []byte  `wire:"3"`
}

// Limits is the config.Config.LimitsDigest of the active. One that sends none has no limits.
type Limits struct {
	Digest string `wire:"1"`
}

func (*Limits) item() {}

// Arguments are those of other brokers' fleet functions that the active evaluates.
type Arguments struct {
	List []condition.Argument `wire:"1"`
}

func (*Arguments) item() {}

func (*Sets) item() {}

func (*Roster) item() {}

func (*Tested) item() {}

func (*Flushed) item() {}

func (*Primed) item() {}

func (*Anew) item() {}

func (*State) item() {}

// codec numbers the items. link/frame/DESIGN.md says how to change them.
var codec = frame.NewCodec(frame.Types{
	1:  reflect.TypeFor[Sets](),
	2:  reflect.TypeFor[Tested](),
	3:  reflect.TypeFor[Flushed](),
	4:  reflect.TypeFor[Anew](),
	5:  reflect.TypeFor[State](),
	6:  reflect.TypeFor[Roster](),
	7:  reflect.TypeFor[Primed](),
	10: reflect.TypeFor[Frame](),
	11: reflect.TypeFor[Ticked](),
	12: reflect.TypeFor[Published](),
	13: reflect.TypeFor[Limits](),
	14: reflect.TypeFor[Arguments](),
	15: reflect.TypeFor[Forgot](),
	16: reflect.TypeFor[Skipped](),
	17: reflect.TypeFor[Trial](),
	18: reflect.TypeFor[Expired](),
})

// Append appends an item.
func Append(b []byte, item Item) []byte {
	if s, is := item.(*State); is {
		s.finite()
	}
	b, err := codec.Append(b, item)
	if err != nil {
		panic(fmt.Sprintf("shadow: %v", err)) // a type that codec does not list
	}
	return b
}

// finite replaces NaN and infinite times, which a Player server may send, with zero.
func (s *State) finite() {
	clean := func(v *float64) {
		if math.IsNaN(*v) || math.IsInf(*v, 0) {
			*v = 0
		}
	}
	for i := range s.Devices {
		d := &s.Devices[i]
		clean(&d.Mark.Time)
		for k := range d.Messages {
			clean(&d.Messages[k].Time)
		}
	}
	for i := range s.Policies {
		clean(&s.Policies[i].Since)
		clean(&s.Policies[i].At)
	}
}

// Parse reads items. They do not refer to b.
func Parse(b []byte) (all []Item, err error) {
	for len(b) > 0 {
		var item any
		switch item, b, err = codec.Next(b); {
		case err != nil:
			return all, fmt.Errorf("shadow: item %d: %w", len(all), err)
		case hasEmptyMark(item):
			return all, fmt.Errorf("shadow: item %d: a mark without a reading", len(all))
		default:
			all = append(all, item.(Item))
		}
	}
	return all, nil
}

func hasEmptyMark(item any) bool {
	switch x := item.(type) {
	case *Tested:
		return len(x.Mark.Hashes) == 0
	case *State:
		return slices.ContainsFunc(x.Devices, func(d DeviceState) bool { return len(d.Mark.Hashes) == 0 })
	}
	return false
}
