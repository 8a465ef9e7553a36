package client

import "callboard/player"

// addAnnounced adds a topic that has appeared since the device list, see server.Announce.
func (s *session) addAnnounced(addr player.Addr, a player.Annotation) {
	d := &device{Device: Device{Addr: addr, Dormant: true, Annotation: a}, wanted: true, byName: true}
	s.devices = append(s.devices, d)
	s.byID[id(addr)] = d
	s.topicDescribed(d)
}

// topicDescribed tells the handler of a topic's description, which decides whether the topic is opened.
func (s *session) topicDescribed(d *device) {
	if !s.upAt.IsZero() {
		s.cfg.Handler.Changed(d.Device)
		s.mail.Store(true)
	}
}
