package subscribe

import (
	"slices"

	"callboard/player"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// Notifiers returns names among which are all robots that may notify the subscription. It
// reports false if any robot may.
func (s *Subscription) Notifiers() (names []string, limited bool) {
	names, limited = s.Candidates()
	if s.Spec.Trigger == protocol.TriggerChange { // it also reports the robots that its condition excludes
		limited = limited && len(names) > 0 && slices.Equal(names, s.Spec.Robots)
	}
	return names, limited
}

// WillCount reports whether a robot is among the Notifiers, and Session.Counts is true for it once
// each of its devices has given a reading.
func (s *Subscription) WillCount(robot string, devices []*player.Device) bool {
	names, limited := s.Notifiers()
	if !s.wantsRobot(robot) || limited && !slices.Contains(names, robot) {
		return false
	}
	var have view.Kinds
	var addrs []player.Addr
	for _, d := range devices {
		addrs = append(addrs, d.Addr)
		for kind := range view.Kind(view.NumKinds) {
			mayBeOfKind := slices.Contains(kind.Interfaces(), d.Interf)
			if mayBeOfKind && (d.Interf != player.InterfaceRanger || SelectsDevice([]string{kind.String()}, d)) {
				have |= kind.Set()
			}
		}
	}
	return s.covers(robot, have, addrs)
}

// covers reports whether the subscription can match a robot with some devices, which have given
// readings of some kinds.
func (s *Subscription) covers(robot string, have view.Kinds, devices []player.Addr) bool {
	if s.OnTicks() {
		needs := s.program.Mentioned()&s.required()&^view.KindNearest.Set() | view.KindPosition.Set()
		return have.Has(needs) && s.wantsRobot(robot)
	}
	if !have.Has(s.program.Required()) || !s.wantsRobot(robot) {
		return false
	}
	for _, kind := range [...]view.Kind{view.KindLaser, view.KindSonar} {
		if have.Has(kind.Set()) && s.wantsDevice(kind.String(), "") { // it may be a ranger
			return true
		}
	}
	return slices.ContainsFunc(devices, func(a player.Addr) bool { return s.wantsDevice(a.Interf.String(), a.String()) })
}
