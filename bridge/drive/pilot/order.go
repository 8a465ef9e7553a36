package pilot

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/sender"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// order is a named command that has been checked, with its Player message. Its Device is
// not set yet.
type order struct {
	motion.Command
	known *command
	index *int // of the device that was asked for
	ttl   time.Duration
	name  string // of the robot, or for a simulation command of its model

	subtype      uint8
	body, answer any
}

// newOrder checks a command that arrives at the time now. model is the robot's name in
// a simulation, if that differs.
func newOrder(now time.Time, from sender.Sender, m protocol.Command, model string, l limits) (*order, error) {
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
		o.Until = now.Add(duration(args[0]))
		return o, nil
	}
	o.subtype, o.body, o.answer = known.build(o.name, args)
	if o.Kind, _, err = l.apply(o.body, from.Tied); err != nil {
		return nil, fail(protocol.BadMessage, "command %s: %v", known.name, err)
	}
	characterize(&o.Command, o.body)
	if lasts := known.lasts(args); lasts > 0 && o.Kind == motion.Velocity {
		o.Until, o.Untimed = now.Add(duration(lasts)), m.Untimed
	}
	switch {
	case known.name == "stop" && m.Index == nil:
		o.Scope = motion.Robot
	case known.name == "stop":
		o.Scope = motion.Device
	}
	return o, nil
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
	case t.limitedBy != nil:
		return protocol.Limited{LimitedBy: t.limitedBy}
	}
	return nil
}

// Lifetime checks a command, but not against a robot's limits, and returns how long it may wait.
func Lifetime(m protocol.Command) (time.Duration, error) {
	o, err := newOrder(time.Time{}, sender.Sender{}, m, "", limits{})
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
