package client

import (
	"slices"
	"strings"

	"callboard/player"
)

// findUnopened notes the wanted devices that are not open when the session comes up.
func (s *session) findUnopened() {
	if !s.cfg.Annotations {
		return
	}
	s.setup.unopened = map[string][]string{}
	for _, d := range s.devices {
		if d.wanted && !d.Dormant && d.state != opened {
			s.setup.unopened[d.group] = append(s.setup.unopened[d.group], d.Addr.String())
		}
	}
	for _, addr := range s.missing() {
		if s.cfg.Open(addr) && s.cfg.Group != nil {
			group := s.cfg.Group(addr)
			s.setup.unopened[group] = append(s.setup.unopened[group], addr.String())
		}
	}
	s.findExcludedRangers()
}

// findExcludedRangers notes the rangers that are not wanted, in each group whose laser or sonar
// may mirror one of those instead of a wanted one.
func (s *session) findExcludedRangers() {
	for _, addr := range s.listed {
		if addr.Interf != player.InterfaceRanger || s.cfg.Open(addr) {
			continue
		}
		name := player.ExcludedMark + addr.String()
		for _, d := range s.devices {
			isScanner := d.Interf == player.InterfaceLaser || d.Interf == player.InterfaceSonar
			if isScanner && d.wanted && s.wantsRanger(d.group) && !slices.Contains(s.setup.unopened[d.group], name) {
				s.setup.unopened[d.group] = append(s.setup.unopened[d.group], name)
			}
		}
	}
}

func (s *session) wantsRanger(group string) bool {
	return slices.ContainsFunc(s.devices, func(d *device) bool { return d.Interf == player.InterfaceRanger && d.wanted && d.group == group })
}

// noteOpened removes a device from the unopened ones, and reports the others of its group again.
func (s *session) noteOpened(d *device) {
	names := s.setup.unopened[d.group]
	if len(names) == 0 {
		return
	}
	i := slices.Index(names, d.Addr.String())
	if i < 0 {
		return
	}
	s.setup.unopened[d.group] = slices.Delete(names, i, i+1)
	for _, other := range s.devices {
		if other != d && other.group == d.group {
			s.changed(other)
		}
	}
}

// described returns a device as the handler sees it.
func (s *session) described(d *device) Device {
	out := d.Device
	for _, name := range s.setup.unopened[d.group] {
		if name != d.Addr.String() {
			out.Annotation.Unopened = strings.TrimSpace(out.Annotation.Unopened + " " + name)
		}
	}
	return out
}
