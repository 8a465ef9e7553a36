package motion

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"callboard/player"
)

// ErrRefused marks the failure of a Recall that another attempt would not change.
var ErrRefused = errors.New("the end of its goal cannot be confirmed")

// guidance is the state of a robot's guides: the planners and obstacle avoiders, which
// drive its base by themselves once they have a goal.
type guidance struct {
	base   player.Addr
	guides []player.Addr

	recalling         bool
	recallAt          time.Time // earliest next attempt
	unparked, parking bool
}

// Guides reports the robot's base and its guides. Every planner is a guide.
func (m *Machine) Guides(base player.Addr, guides []player.Addr) { m.base, m.guides = base, guides }

func (m *Machine) isGuide(a player.Addr) bool {
	return a.Interf == player.InterfacePlanner || slices.Contains(m.guides, a)
}

// drives reports whether a device is the base or one of its guides.
func (m *Machine) drives(a player.Addr) bool { return a == m.base || m.isGuide(a) }

// needsRecall reports whether zero velocity is not enough to stop the device.
func (d *device) needsRecall() bool { return d.guided || d.addr.Interf == player.InterfacePlanner }

// recallDue returns the reason for a Recall that has not begun, or "".
func (m *Machine) recallDue() Reason {
	for _, d := range m.devices {
		if d.due != "" && d.needsRecall() {
			return d.due
		}
	}
	return ""
}

// fights reports whether a guide's goal would fight c for the base.
func (m *Machine) fights(d *device, c *Command) bool {
	return d.guided && m.drives(c.Device) && !(c.guided && c.Device == d.addr)
}

// waitsForRecall reports whether c must wait until the guides have let go of the base.
func (m *Machine) waitsForRecall(c *Command) bool {
	return c.moves() && m.drives(c.Device) && (m.recalling || m.recallDue() != "")
}

// clearWay returns the action that must precede the motion c, if there is one.
func (m *Machine) clearWay(now time.Time, c *Command) (a Action, needed bool) {
	if m.parking && !c.guided && m.drives(c.Device) || slices.ContainsFunc(m.devices, func(d *device) bool { return m.fights(d, c) }) {
		return Action{Op: Recall, Reason: Preempted}, true
	}
	if c.Kind != Goal {
		return Action{}, false
	}
	wheels := c.Device
	if c.guided {
		wheels = m.base
	}
	if wheels != (player.Addr{}) && !m.device(wheels).neutral {
		return m.halt(now, m.device(wheels), BeforeGoal), true
	}
	for _, d := range m.devices {
		if c.guided && m.drives(d.addr) && d.motion != nil && !d.motion.guided {
			return m.halt(now, d, BeforeGoal), true
		}
	}
	return Action{}, false
}

// beginRecall ends the motions of the base and all guides, and lists those that may have a goal.
func (m *Machine) beginRecall(now time.Time, a Action) Action {
	m.recalling, m.unparked, m.parking = true, true, false
	for _, d := range m.devices {
		if d.guided && slices.Contains(m.missing, d.addr) {
			d.due = cmp.Or(d.due, a.Reason)
		}
	}
	m.deferStops(now)
	for _, d := range m.devices {
		if !m.drives(d.addr) {
			continue
		}
		if d.due == "" {
			m.notePreemption(d)
		}
		if d.guided = d.guided || d.due != "" && d.needsRecall(); d.guided {
			a.Devices = append(a.Devices, d.addr)
		}
		m.replace(now, d.addr, nil)
	}
	return a
}

// Recalled reports the outcome of a Recall. A failed one is repeated, unless the error is ErrRefused.
func (m *Machine) Recalled(now time.Time, a Action, err error) {
	m.recalling = false
	if err != nil {
		m.answerStops(err, func(*Command) bool { return true })
	}
	if errors.Is(err, ErrRefused) {
		m.refusal = err
	}
	if err != nil && !errors.Is(err, ErrRefused) {
		m.recallAt = now.Add(retry)
		for _, d := range m.devices {
			if m.drives(d.addr) {
				d.neutral, d.covered = false, false
			}
		}
		for _, addr := range a.Devices {
			d := m.device(addr)
			d.due = cmp.Or(d.due, a.Reason)
		}
		return
	}
	for _, addr := range a.Devices {
		d := m.device(addr)
		d.guided = d.due != ""
	}
}

// mayPark reports whether recalled guides can be parked without disturbing a motion.
// Parking takes a goal, which no limit or hold allows.
func (m *Machine) mayPark() bool {
	return m.unparked && len(m.limits) == 0 && !m.hasHolds() && m.paused == nil && !m.recalling && !slices.ContainsFunc(m.queue, (*Command).moves) && !m.driven()
}

// driven reports whether the base or a guide may have a motion.
func (m *Machine) driven() bool {
	return slices.ContainsFunc(m.devices, func(d *device) bool { return m.drives(d.addr) && (d.motion != nil || d.guided) })
}

// Parked reports the end of a Park. One that failed is not repeated.
func (m *Machine) Parked() { m.parking = false }

// Finished reports that a guide has reached the goal c, or has refused it with err after Sent.
func (m *Machine) Finished(now time.Time, c *Command, err error) {
	if err == nil {
		m.diary.reached = c
	}
	switch d := m.device(c.Device); {
	case d.motion != c:
	case err != nil:
		d.doubt(Failure)
	case d.due == "" && !c.leased(): // the holder of a lease ends it
		m.replace(now, d.addr, nil).guided = false
	}
}
