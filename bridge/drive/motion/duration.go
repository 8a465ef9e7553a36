package motion

import (
	"cmp"
	"slices"
	"time"

	"callboard/bridge/drive/sender"
	"callboard/player"
)

// stampSlack allows for the rounding of timestamps.
const stampSlack = time.Microsecond

// Simulation is the clock of a simulated robot, as its readings show it.
type Simulation struct {
	Time time.Duration // it never runs backwards
	Step time.Duration // between two readings
	// KnownAt is when a reading or a known pause last showed Time. After Patience, the readings count as stopped.
	KnownAt  time.Time
	Patience time.Duration
	// TakesTiming says that the server ends a velocity by itself, at the exact step, if it gets a Timing.
	TakesTiming bool
}

// Timing tells a simulator when a velocity ends.
type Timing struct {
	Duration    time.Duration // 0: the velocity that follows ends when the running one would have
	IsExtension bool          // it concerns the running velocity, and not the one that follows
}

// timingState says how far a simulator is with a Timing.
type timingState uint8

const (
	timingKnown   timingState = iota // or none is needed
	timingDue                        // of an extension
	timingSent                       // the velocity may start after any reading so far
	timingCovered                    // the confirmation in flight follows it
)

// countdown is the rest of a velocity's Duration.
type countdown struct {
	isSimulated bool
	setAt       time.Time
	end         time.Duration // by Simulation.Time
	timing      timingState
}

func (m *Machine) simulation() (Simulation, bool) {
	if m.Simulation == nil {
		return Simulation{}, false
	}
	return m.Simulation()
}

// startCountdown begins to count the Duration of c. It returns the Timing for the simulator, or nil.
func (m *Machine) startCountdown(now time.Time, c *Command) *Timing {
	if c.Duration == 0 {
		return nil
	}
	simulation, isSimulated := m.simulation()
	c.countdown = countdown{isSimulated: isSimulated, setAt: now, end: simulation.Time + c.Duration}
	if !simulation.TakesTiming {
		return nil
	}
	c.countdown.timing = timingSent
	return &Timing{Duration: c.Duration}
}

// durationEnd returns when the Duration of c ends unless a reading comes, and the reason of that stop.
// The time is zero if c has no Duration.
func (m *Machine) durationEnd(c *Command) (time.Time, Reason) {
	if c.Duration == 0 {
		return time.Time{}, ""
	}
	if !c.countdown.isSimulated {
		return c.Issued.Add(c.Duration), Deadline
	}
	simulation, _ := m.simulation()
	left := c.Duration
	if c.countdown.timing == timingKnown {
		left = c.countdown.end - simulation.Time
	}
	if left <= stampSlack {
		return c.countdown.setAt, Deadline
	}
	silentSince := c.countdown.setAt
	if simulation.KnownAt.After(silentSince) {
		silentSince = simulation.KnownAt
	}
	return silentSince.Add(max(left, simulation.Patience)), Silence
}

// deadlineFault returns why a running motion has ended by any of its times, or "".
func (m *Machine) deadlineFault(now time.Time, c *Command) Reason {
	if end, reason := m.durationEnd(c); !end.IsZero() && !now.Before(end) {
		return reason
	}
	switch {
	case c.Until.IsZero() || now.Before(c.Until):
		return ""
	case c.timeout:
		return Timeout
	}
	return Deadline
}

// EndOf returns when a running motion would end at real speed, or zero if it has no deadline.
func (m *Machine) EndOf(now time.Time, c *Command) time.Time {
	if !c.countdown.isSimulated {
		end, _ := m.durationEnd(c)
		return earlier(c.Until, end)
	}
	simulation, _ := m.simulation()
	return earlier(c.Until, now.Add(min(c.Duration, c.countdown.end-simulation.Time)))
}

// CountsSimulatedTime reports whether the machine needs to run at each reading of the base.
func (m *Machine) CountsSimulatedTime() bool {
	for _, d := range m.devices {
		if d.motion != nil && d.motion.countdown.isSimulated {
			return true
		}
	}
	return false
}

// deviceWithTiming returns a device whose velocity has a state, or nil.
func (m *Machine) deviceWithTiming(state timingState) *device {
	for _, d := range m.devices {
		if d.motion != nil && d.due == "" && d.motion.countdown.timing == state {
			return d
		}
	}
	return nil
}

// coverTimings precedes a confirmation.
func (m *Machine) coverTimings() {
	for d := m.deviceWithTiming(timingSent); d != nil; d = m.deviceWithTiming(timingSent) {
		d.motion.countdown.timing = timingCovered
	}
}

// confirmTimings follows a confirmation. The simulator starts such a velocity by its next step, so
// the machine's own stop cannot be early.
func (m *Machine) confirmTimings() {
	for d := m.deviceWithTiming(timingCovered); d != nil; d = m.deviceWithTiming(timingCovered) {
		simulation, _ := m.simulation()
		d.motion.countdown.end = simulation.Time + simulation.Step + d.motion.Duration
		d.motion.countdown.timing = timingKnown
	}
}

// Retimed reports the outcome of a Retime. After an error the robot is stopped.
func (m *Machine) Retimed(a Action, err error) {
	if err != nil {
		m.device(a.Device).mustStop(Failure)
	}
}

// Extension is the outcome of Extend.
type Extension uint8

// The outcomes of Extend.
const (
	NotExtended Extension = iota // the velocity has ended, or has no deadline
	Extended
	Finished // an untimed velocity has ended by its Duration
)

// Extend lets a sender's running velocity last for a time from when that was asked. It keeps any
// reduction. If the velocity is untimed, only its watchdog moves, and not past a command timeout.
// A length of 0 changes nothing.
func (m *Machine) Extend(now time.Time, from sender.Sender, a player.Addr, issued time.Time, length time.Duration) Extension {
	for _, d := range m.devices {
		m.expireMotion(now, d)
		c := d.motion
		isRunning := d.addr == a && c != nil && c.Kind == Velocity && ownerOf(c.From) == ownerOf(from) && d.due == ""
		switch {
		case !isRunning:
		case length == 0:
			return Extended
		case !c.Until.IsZero():
			c.endAt(issued.Add(length))
			return Extended
		case c.Duration > 0:
			c.Issued = issued
			c.Duration = length
			if m.startCountdown(now, c) != nil {
				c.countdown.timing = timingDue
			}
			return Extended
		}
	}
	if _, end := m.latestVelocity(ownerOf(from)); end != nil && end.velocity.Untimed && end.velocity.isFinished {
		return Finished
	}
	return NotExtended
}

// expireMotion makes the stop of a running motion due if its time, lease or sender has ended.
func (m *Machine) expireMotion(now time.Time, d *device) {
	c := d.motion
	if c == nil || d.due != "" {
		return
	}
	isBeingSent := c.leased() && slices.Contains(m.awaited, c) // its sender cannot renew it meanwhile
	switch {
	case c.released:
		d.due = Disconnect
	case !isBeingSent:
		d.due = cmp.Or(m.deadlineFault(now, c), m.leaseFault(now, c))
	}
	if end, reason := m.durationEnd(c); reason == Deadline && d.due == Deadline {
		c.isFinished = !now.Before(end)
	}
}
