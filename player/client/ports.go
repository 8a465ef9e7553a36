package client

import (
	"callboard/player"
	"callboard/player/joined"
)

// Missing returns the devices of Config.Ports whose ports did not answer when the session began.
func (c *Client) Missing() []player.Addr {
	s, err := c.current()
	if err != nil {
		return nil
	}
	return s.missing()
}

func (s *session) missing() (all []player.Addr) {
	if several, ok := s.conn.(*joined.Conn); ok {
		for _, b := range several.Missing() {
			all = append(all, b.AtHome().Addr())
		}
	}
	return all
}

func (s *session) warnOfMissingPorts() {
	if several, ok := s.conn.(*joined.Conn); ok {
		for address, err := range several.Unreachable() {
			s.log.Warn("a port of the robot is unreachable, so its devices are neither read nor stopped; retrying", "port", address, "err", err)
		}
	}
}
