package pilot

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/sender"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// order is a named command that has been checked, with its Player message. Its Device is
// not set yet.
type order struct {
	motion.Command
	known *command
	index *int // of the device that was asked for
	ttl   time.Duration

	lifetime time.Duration // the ttl, or a velocity's duration if that is shorter

	name string // of the robot, or for a simulation command of its model

	extension time.Duration // of an extend

	subtype      uint8
	body, answer any
}

// newOrder checks a command that arrives at the time now, and was issued then or earlier. model is
// the robot's name in a simulation, if that differs.
func newOrder(now, issued time.Time, from sender.Sender, m protocol.Command, model string, l limits) (*order, error) {
	known, args, err := lookup(m)
	if err != nil {
		return nil, err
	}
	if !(m.TTL >= 0 && m.TTL <= longestTTL.Seconds()) {
		return nil, fail(protocol.BadMessage, "ttl is %v; expected seconds from 0 to %v", m.TTL, longestTTL.Seconds())
	}
	if known.name == protocol.CommandReset { // the broker splits it into other commands
		return nil, fail(protocol.BadMessage, "command reset cannot have a key; send it without one")
	}
	o := &order{known: known, index: m.Index, ttl: cmp.Or(duration(m.TTL), defaultTTL), name: m.Robot}
	o.From, o.Awaited, o.Expires = from, known.request, now.Add(o.ttl)
	o.Issued = issued
	lifetime, _ := m.Lifetime()
	o.lifetime = cmp.Or(lifetime, o.ttl)
	if known.interf == player.InterfaceSimulation {
		o.name = cmp.Or(model, m.Robot)
	}
	if o.changesHold() && m.Index != nil {
		return nil, fail(protocol.BadMessage, "command %s is for the whole robot; expected no index", known.name)
	}
	if o.changesHold() {
		return o, nil
	}
	if o.extends() {
		o.extension = duration(args[0])
		return o, nil
	}
	o.subtype, o.body, o.answer = known.build(o.name, args)
	if o.Kind, _, err = l.apply(o.body, from.Tied); err != nil {
		return nil, fail(protocol.BadMessage, "command %s: %v", known.name, err)
	}
	characterize(&o.Command, o.body)
	if err := o.setDuration(m, known.lasts(args)); err != nil {
		return nil, err
	}
	switch {
	case known.name == "stop" && m.Index == nil:
		o.Scope = motion.Robot
	case known.name == "stop":
		o.Scope = motion.Device
	}
	return o, nil
}

// setDuration applies the options of a velocity, whose last argument has some seconds, or 0 for none.
func (o *order) setDuration(m protocol.Command, seconds float64) error {
	isWatchdog := seconds > 0 && (m.Untimed || o.From.Tied)
	if m.EndsAfter != 0 && !(isWatchdog && m.EndsAfter > 0 && m.EndsAfter <= longestTTL.Seconds()) {
		return fail(protocol.BadMessage, "ends_after is %v; expected more than 0 and at most %v s, in an untimed velocity with four arguments", m.EndsAfter, longestTTL.Seconds())
	}
	if o.Kind != motion.Velocity {
		return nil
	}
	o.Detached = m.Detach
	o.Duration = duration(seconds)
	if isWatchdog {
		o.Until = o.Issued.Add(duration(seconds))
		o.Untimed = m.Untimed
		o.Duration = duration(m.EndsAfter)
	}
	return nil
}

// switchesMotorsOff reports whether the order is motor_power off.
func (o *order) switchesMotorsOff() bool {
	power, is := o.body.(*iface.Position2DPowerConfig)
	return is && power.State == 0
}

// target returns the index of the device that a command is for: the index asked for,
// else the base, else the robot's lowest of that interface. base is the setting of that name.
func (c *command) target(robot, base string, served []*player.Device, asked *int) (int, error) {
	if number, ok := strings.CutPrefix(base, c.interf.String()+":"); ok && asked == nil {
		// No other device stands in for a configured base that is missing.
		if index, err := strconv.Atoi(number); err == nil {
			asked = &index
		}
	}
	if base := player.Base(served); asked == nil && base != nil && base.Interf == c.interf {
		return int(base.Index), nil
	}
	var listed []player.Addr
	var names []string
	for _, d := range served {
		listed = append(listed, d.Addr)
		names = append(names, d.Addr.String())
	}
	if index, ok := Pick(listed, c.interf, asked); ok {
		return index, nil
	}
	has := cmp.Or(strings.Join(names, " "), "none")
	if asked != nil {
		return 0, fail(protocol.NotFound, "%s has no device %s:%d; it has %s", robot, c.interf, *asked, has)
	}
	return 0, fail(protocol.NotFound, "%s has no device of interface %s; it has %s", robot, c.interf, has)
}

func noSimulation(robot string, index int) error {
	return fail(protocol.NotFound, "%s has no device %s:%d", robot, player.InterfaceSimulation, index)
}

// result returns what the sender of an order that has succeeded is told.
func (o *order) result(t *task, answer any) any {
	switch {
	case o.known.result != nil:
		return o.known.result(answer)
	case t.pausedBy != nil:
		return protocol.Paused{PausedBy: t.pausedBy}
	case t.limitedBy != nil || t.warnings != nil:
		return protocol.Limited{LimitedBy: t.limitedBy, Warnings: t.warnings}
	}
	return nil
}

// Lifetime checks a command, but not against a robot's limits, and returns how long it may wait.
func Lifetime(m protocol.Command) (time.Duration, error) {
	o, err := newOrder(time.Time{}, time.Time{}, sender.Sender{}, m, "", limits{})
	if err != nil {
		return 0, err
	}
	return o.ttl, nil
}

// Pick returns the index of the listed device that is asked for, else the lowest of an interface.
func Pick(listed []player.Addr, interf player.Interface, asked *int) (int, bool) {
	lowest := -1
	for _, a := range listed {
		switch {
		case a.Interf != interf || asked != nil && int(a.Index) != *asked:
		case lowest < 0 || int(a.Index) < lowest:
			lowest = int(a.Index)
		}
	}
	return max(lowest, 0), lowest >= 0
}
