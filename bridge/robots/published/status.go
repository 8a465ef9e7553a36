package published

import (
	"time"

	"callboard/player"
)

// MaxLag is for how long the publisher of a watched device may be detached, or behind.
const MaxLag = time.Second

// Liveness is the state of a device's publishers.
type Liveness uint8

// The states. A stream has the highest of its publishers'; an event needs its own to be alive.
const (
	Detached Liveness = iota
	Unresponsive
	Alive
)

// Device identifies a published device of a robot. Its JSON is stored.
type Device struct {
	Interface player.Interface `json:"interface"`
	Index     uint16           `json:"index,omitempty"`
}

// Addr returns the device's address.
func (d Device) Addr() player.Addr { return player.Addr{Interf: d.Interface, Index: d.Index} }

func (d Device) String() string { return d.Addr().String() }

// Device returns the reading's device.
func (r *Reading) Device() Device { return Device{r.Interface, r.Index} }

// Status is what a robot makes of a published device.
type Status struct {
	Device
	IsWatched    bool // it is declared, or a limit or latch reads it
	IsMember     bool // it stays until forget
	IsEvent      bool // it reports only changes
	IsLasting    bool // its latest reading is true for as long as its publisher is alive
	LacksReading bool // the robot is up, but has no reading of it that counts
}
