package client

import "callboard/player"

// ReviewTopics makes the session ask Config.Topic again, and open and close topics accordingly.
func (c *Client) ReviewTopics() {
	if s, err := c.current(); err == nil {
		s.call()
	}
}

// opensByName reports whether Config.Topic decides about a device.
func (s *session) opensByName(a player.Addr) bool {
	return a.Interf == player.InterfaceTopic && s.cfg.Topic != nil && s.wantsAnnotations()
}

// addTopic adds a topic. Its description is asked for before any device is opened, so that a
// replay does not start without the topics that are needed.
func (s *session) addTopic(addr player.Addr) {
	d := &device{Device: Device{Addr: addr, Dormant: true}, wanted: true, undecided: true, byName: true}
	s.devices = append(s.devices, d)
	s.byID[id(addr)] = d
	s.setup.undecided++
	s.addTask(d, player.Addr{Interf: player.InterfacePlayer}, player.PlayerDriverinfo)
}

// isNeeded reports whether the session keeps a device open by itself.
func (s *session) isNeeded(d *device) bool {
	if d.byName {
		return d.Annotation.Topic != nil && s.cfg.Topic(d.Addr, d.Annotation.Topic)
	}
	return d.wanted && (!d.Dormant || d.started)
}

// topicClosed tells the handler that a topic is no longer open.
func (s *session) topicClosed(d *device) {
	d.Dormant = true
	s.cfg.Handler.Changed(d.Device)
}
