package shadow

import (
	"cmp"
	"fmt"
	"strings"

	"callboard/player"
)

// Each side numbers a robot's ROS topics in the order in which it saw them, so items name them (R11).

// topicName identifies an open topic on both sides. It is "" for any other device.
func topicName(d *player.Device) string {
	if d == nil || d.Annotation.Topic == nil {
		return ""
	}
	return d.Annotation.Topic.Name + " " + d.Annotation.Topic.Type
}

// ownAddress returns this side's address of one of the active's devices, or false for a topic that
// is not open here. Other devices have the same address on both sides.
func (r *Robot) ownAddress(a player.Addr, topic string) (player.Addr, bool) {
	a = address(a)
	if topic == "" {
		return a, true
	}
	for own, d := range r.devices {
		if topicName(d.known) == topic {
			return own, true
		}
	}
	return a, false
}

// localize gives a State this side's addresses. It removes the topics that are not open here, and
// reports whether there were any.
func (r *Robot) localize(s *State) (removed bool) {
	all := s.Devices
	s.Devices = nil
	renumbered := map[player.Addr]player.Addr{}
	for _, d := range all {
		a, isOpen := r.ownAddress(d.Addr, d.Topic)
		if !isOpen {
			continue
		}
		if a != address(d.Addr) {
			renumbered[address(d.Addr)] = a
		}
		d.Addr = a
		s.Devices = append(s.Devices, d)
	}
	if len(renumbered) > 0 {
		s.renumber(renumbered)
	}
	return len(s.Devices) < len(all)
}

// renumber replaces addresses in the policies and histories.
func (s *State) renumber(renumbered map[player.Addr]player.Addr) {
	replace := func(a *player.Addr) {
		if own, found := renumbered[address(*a)]; found {
			a.Index = own.Index
		}
	}
	ownVerdicts := map[string]string{}
	for from, to := range renumbered {
		ownVerdicts[fmt.Sprintf("%d:%d", from.Interf, from.Index)] = fmt.Sprintf("%d:%d", to.Interf, to.Index)
	}
	for i := range s.Policies {
		p := &s.Policies[i]
		replace(&p.Device)
		verdicts := strings.Fields(p.Verdicts)
		for k, verdict := range verdicts {
			verdicts[k] = cmp.Or(ownVerdicts[verdict], verdict)
		}
		p.Verdicts = strings.Join(verdicts, " ")
	}
	for _, h := range s.Histories {
		for _, series := range h.Series {
			for k := range series.Devices {
				replace(&series.Devices[k])
			}
		}
	}
}
