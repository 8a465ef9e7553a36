package motion

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"callboard/player"
)

const (
	// MaxArmParts bounds the parts that a machine can stop.
	MaxArmParts = 256
	// UnknownJoints stands for joints that cannot be named, and so cannot be stopped.
	UnknownJoints = -1
)

// ErrArmNotStopped marks the failure of a HaltArms that another attempt would not change.
var ErrArmNotStopped = errors.New("an arm may still move")

// ArmPart is a limb, a gripper, or a joint of an actarray.
type ArmPart struct {
	Device player.Addr
	Joint  int32
}

// ArmMotion is what a command does to an arm.
type ArmMotion struct {
	Parts  []ArmPart
	Closes bool // a gripper
	Opens  bool
}

// ArmMemory is what a machine passes on about arms.
type ArmMemory struct {
	Moving   []ArmPart
	Stopping []ArmPart // their stops are not confirmed, or they still move
	Gripping []ArmPart
}

type partState uint8

const (
	partMoving    partState = iota
	partGripping            // a stop could end its grip
	partUnstopped           // its stop could not be sent, so it may still move
	partStopDue
	partStopSent
	partStopCovered // the confirmation in flight follows its stop
)

type trackedPart struct {
	ArmPart
	state partState
}

// arms is the state of the robot's arms and grippers.
type arms struct {
	parts      []trackedPart
	reported   []ArmPart // moving in the latest readings
	braking    []brakingJoint
	latches    []string // the robot's rules that have a latch
	isEnforced bool     // a hold or latching limit has stopped all known parts
	hasChanged bool     // see ArmsChanged
	retryAt    time.Time
}

func (a *arms) find(part ArmPart) int {
	return slices.IndexFunc(a.parts, func(t trackedPart) bool { return t.ArmPart == part })
}

func (a *arms) set(part ArmPart, state partState) {
	if len(a.parts) >= MaxArmParts && a.find(part) < 0 {
		part.Joint = UnknownJoints
	}
	switch i := a.find(part); {
	case i < 0:
		a.parts = append(a.parts, trackedPart{part, state})
	case a.parts[i].state == state:
		return
	default:
		a.parts[i].state = state
	}
	a.hasChanged = true
}

func (a *arms) has(states ...partState) bool {
	return slices.ContainsFunc(a.parts, func(t trackedPart) bool { return slices.Contains(states, t.state) })
}

func (a *arms) inState(states ...partState) (parts []ArmPart) {
	for _, t := range a.parts {
		if slices.Contains(states, t.state) {
			parts = append(parts, t.ArmPart)
		}
	}
	return parts
}

func (a *arms) change(from, to partState) {
	for _, part := range a.inState(from) {
		a.set(part, to)
	}
}

func (a *arms) isStopping() bool {
	isReported := func(j brakingJoint) bool { return slices.Contains(a.reported, j.ArmPart) }
	return a.has(partStopDue, partStopSent, partStopCovered) || slices.ContainsFunc(a.braking, isReported)
}

// start notes a command that is being sent.
func (a *arms) start(command *ArmMotion) {
	for _, part := range command.Parts {
		a.endBraking(part)
		a.cancelPins(part)
		i := a.find(part)
		keepsGrip := i >= 0 && a.parts[i].state == partGripping && !command.Opens
		if command.Closes || keepsGrip {
			a.set(part, partGripping)
		} else {
			a.set(part, partMoving)
		}
	}
}

func (a *arms) noteConfirmation(now time.Time, err error) {
	if err != nil {
		a.change(partStopCovered, partStopSent)
	} else if a.has(partStopCovered) {
		for _, part := range a.inState(partStopCovered) {
			a.beginBraking(now, part)
		}
		a.parts = slices.DeleteFunc(a.parts, func(t trackedPart) bool { return t.state == partStopCovered })
		a.hasChanged = true
	}
}

// doubtStops makes the unconfirmed stops due again.
func (a *arms) doubtStops() {
	a.change(partStopSent, partStopDue)
	a.change(partStopCovered, partStopDue)
}

// StopArms makes a stop due for each part that was commanded to move, or reports that it moves.
func (m *Machine) StopArms() {
	m.arms.change(partMoving, partStopDue)
	m.arms.change(partUnstopped, partStopDue)
	for _, part := range m.arms.reported {
		if m.arms.find(part) < 0 {
			m.arms.set(part, partStopDue)
		}
	}
}

// ArmsHalted reports the outcome of a HaltArms. A failed one is repeated, unless the error is ErrArmNotStopped.
func (m *Machine) ArmsHalted(now time.Time, err error) {
	if err == nil {
		return
	}
	m.answerStops(err, func(c *Command) bool { return c.Scope == Robot })
	if errors.Is(err, ErrArmNotStopped) {
		m.refusal = err
		return
	}
	m.arms.doubtStops()
	m.arms.retryAt = now.Add(retry)
}

// ArmNotStopped notes a part of a HaltArms that got no stop. The next stop or hold tries again.
func (m *Machine) ArmNotStopped(part ArmPart) { m.arms.set(part, partUnstopped) }

// NameJoints replaces a device's UnknownJoints.
func (m *Machine) NameJoints(device player.Addr, joints []int32) {
	i := m.arms.find(ArmPart{device, UnknownJoints})
	if i < 0 || len(joints) == 0 {
		return
	}
	state := partStopDue
	if m.arms.parts[i].state == partMoving {
		state = partMoving
	}
	m.arms.parts = slices.Delete(m.arms.parts, i, i+1)
	m.arms.hasChanged = true
	for _, joint := range joints {
		if part := (ArmPart{device, joint}); state == partStopDue || m.arms.find(part) < 0 {
			m.arms.set(part, state)
		}
	}
}

// ForgetArms drops and returns the parts that could not be stopped.
func (m *Machine) ForgetArms() []ArmPart {
	dropped := m.arms.inState(partUnstopped)
	m.arms.parts = slices.DeleteFunc(m.arms.parts, func(t trackedPart) bool { return t.state == partUnstopped })
	m.arms.hasChanged = m.arms.hasChanged || dropped != nil
	return dropped
}

// ArmReported takes the joints that a device's readings now show moving.
func (m *Machine) ArmReported(device player.Addr, moving []int32) {
	m.arms.reported = slices.DeleteFunc(m.arms.reported, func(part ArmPart) bool { return part.Device == device })
	for _, joint := range moving {
		m.arms.reported = append(m.arms.reported, ArmPart{device, joint})
	}
	m.arms.isEnforced = false
}

// SetLatches names the robot's rules that have a latch. Their limits also stop arms and joints. Call it before Restrict.
func (m *Machine) SetLatches(rules []string) { m.arms.latches = rules }

func (m *Machine) hasLatches() bool { return len(m.arms.latches) > 0 }

func (m *Machine) isOfLatch(l Limit) bool { return slices.Contains(m.arms.latches, l.Rule) }

// enforceOnArms makes the stops due that a hold or the limit of a latching rule requires.
func (m *Machine) enforceOnArms() {
	isLimited := slices.ContainsFunc(m.limits, m.isOfLatch)
	isHeld := m.hasHolds() && m.taker == nil
	mustRest := m.active && (isLimited || isHeld)
	if mustRest && !m.arms.isEnforced {
		m.StopArms()
	}
	m.arms.isEnforced = mustRest
	for _, d := range m.devices {
		if isLimited && !limitable(d.addr) && d.motion != nil {
			d.due = cmp.Or(d.due, Limited)
		}
	}
}

// refuseArm rejects a motion of an arm or joint under the limit of a latching rule, and reports whether it did.
func (m *Machine) refuseArm(c *Command) bool {
	movesJoint := c.MovesArm || !limitable(c.Device) && c.mayMove()
	if !movesJoint || !slices.ContainsFunc(m.limits, m.isOfLatch) {
		return false
	}
	limits := slices.DeleteFunc(slices.Clone(m.limits), func(l Limit) bool { return !m.isOfLatch(l) })
	m.reject(&LimitError{Limits: limits}, func(o *Command) bool { return o == c })
	return true
}

// Arms returns what a successor must know.
func (m *Machine) Arms() ArmMemory {
	return ArmMemory{
		Moving:   m.arms.inState(partMoving, partUnstopped),
		Stopping: slices.Concat(m.arms.inState(partStopDue, partStopSent, partStopCovered), m.arms.stillMoving(), m.deferredParts()),
		Gripping: m.arms.inState(partGripping),
	}
}

// ArmsChanged reports whether Arms may have changed since the last call.
func (m *Machine) ArmsChanged() bool {
	hasChanged := m.arms.hasChanged
	m.arms.hasChanged = false
	return hasChanged
}

// InheritArms takes the Arms of an earlier owner, before the first Next.
func (m *Machine) InheritArms(memory ArmMemory) {
	for _, part := range memory.Moving {
		m.arms.set(part, partMoving)
	}
	for _, part := range memory.Stopping {
		m.arms.set(part, partStopDue)
	}
	for _, part := range memory.Gripping {
		m.arms.set(part, partGripping)
	}
	m.arms.isEnforced = false
}
