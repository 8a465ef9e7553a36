// Package blind finds the robots for which subscriptions lack an input. See DESIGN.md.
package blind

import (
	"maps"
	"reflect"
	"time"

	"callboard/subscribe"
)

// Allowance is how long a robot that has just come up may lack inputs without a report.
const Allowance = 3 * time.Second

// ResetAllowance is how long a reset may suspend conditions without a report, as long as any fault may last.
const ResetAllowance = time.Second

// Robot is what a robot supplies to conditions. It is immutable.
type Robot struct {
	Name  string `json:"name"`
	World string `json:"world,omitempty"`
	subscribe.Supply
	Away     bool `json:"away,omitempty"`
	Silent   bool `json:"silent,omitempty"`   // it is connected, but all of its devices are silent
	Starting bool `json:"starting,omitempty"` // it is within its Allowance
	// Resetting says that a reset has suspended its conditions for longer than ResetAllowance.
	Resetting bool `json:"resetting,omitempty"`
	// Behind says that its readings wait for its broker.
	Behind bool `json:"behind,omitempty"`
	// Skips are the clients that a skip makes blind.
	Skips map[ClientID]Skip `json:"skips,omitempty"`
	// SkippedKeys is the same as the robot's own broker knows it.
	SkippedKeys map[subscribe.Key]subscribe.Skipped `json:"-"`
	// Unplaced are the robots that are missing from the ticks that test this one, sorted.
	Unplaced []string `json:"-"`
	// AnyWorld is set if World may not be the one in which the robot is compared.
	AnyWorld bool `json:"-"`
}

// Board holds the robots of one broker, and numbers their changes.
type Board struct {
	epoch    string
	version  uint64
	removed  uint64 // the last version that removed a robot
	robots   map[string]*Robot
	changed  map[string]uint64   // the version of each robot
	unplaced map[string][]string // by world
}

// Cursor says how much of a Board is known.
type Cursor struct {
	Epoch   string `json:"epoch"`
	Version uint64 `json:"version"`
}

// Changes takes a copy of a Board to a Cursor.
type Changes struct {
	Cursor
	Whole    bool                `json:"whole,omitempty"` // robots that are not listed are gone
	Robots   []Robot             `json:"robots,omitempty"`
	Unplaced map[string][]string `json:"unplaced,omitempty"` // of all worlds
}

// NewBoard returns an empty board. epoch must differ from that of every other.
func NewBoard(epoch string) *Board { return &Board{epoch: epoch} }

// Cursor returns the board's version.
func (b *Board) Cursor() Cursor { return Cursor{b.epoch, b.version} }

// SetRobots replaces all robots.
func (b *Board) SetRobots(all []Robot) {
	next := b.version + 1
	robots, changed := make(map[string]*Robot, len(all)), make(map[string]uint64, len(all))
	for _, r := range all {
		if old := b.robots[r.Name]; reflect.DeepEqual(old, &r) {
			robots[r.Name], changed[r.Name] = old, b.changed[r.Name]
		} else {
			robots[r.Name], changed[r.Name], b.version = &r, next, next
		}
	}
	for name := range b.robots {
		if robots[name] == nil {
			b.removed, b.version = next, next
		}
	}
	b.robots, b.changed = robots, changed
}

// SetUnplaced replaces the unplaced robots of all worlds.
func (b *Board) SetUnplaced(byWorld map[string][]string) {
	if len(byWorld)+len(b.unplaced) > 0 && !reflect.DeepEqual(byWorld, b.unplaced) {
		b.unplaced = byWorld
		b.version++
	}
}

// Since returns what has changed after a cursor.
func (b *Board) Since(c Cursor) Changes {
	out := Changes{Cursor: b.Cursor(), Whole: c.Epoch != b.epoch || c.Version < b.removed, Unplaced: b.unplaced}
	if c == out.Cursor {
		return out
	}
	for name, r := range b.robots {
		if out.Whole || b.changed[name] > c.Version {
			out.Robots = append(out.Robots, *r)
		}
	}
	return out
}

// Copy follows a Board. The zero value knows nothing.
type Copy struct {
	Cursor   Cursor
	robots   map[string]Robot
	unplaced map[string][]string
}

// Apply takes the changes since c.Cursor, and reports whether there were any.
func (c *Copy) Apply(changes Changes) bool {
	changed := changes.Whole || c.Cursor != changes.Cursor
	if changes.Whole || c.robots == nil {
		c.robots = map[string]Robot{}
	}
	for _, r := range changes.Robots {
		c.robots[r.Name] = r
	}
	c.Cursor, c.unplaced = changes.Cursor, changes.Unplaced
	return changed
}

// MergeInto adds the robots to those of other brokers, as away if their broker is lost. Of two
// robots with one name, the one that is not away counts.
func (c *Copy) MergeInto(all map[string]*Robot, lost bool) {
	for r := range maps.Values(c.robots) {
		if r.Unplaced = c.unplaced[r.World]; lost {
			r = Robot{Name: r.Name, World: r.World, Away: true}
		}
		if other := all[r.Name]; other == nil || other.Away && !r.Away {
			all[r.Name] = &r
		}
	}
}
