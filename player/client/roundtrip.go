package client

import (
	"fmt"
	"strings"
	"time"

	"callboard/player"
	"callboard/player/iface"
)

// unstampedOrigin keeps the clock of a server that stamps no replies negative, and so apart from any stamp.
const unstampedOrigin = 1 << 32

// AskClock asks the server for its clock, unless an answer is still to come. It does not
// wait: Config.Clock gets the answer.
func (c *Client) AskClock() {
	if s, err := c.current(); err == nil && !s.clockWanted.Swap(true) {
		s.call()
	}
}

// SetupRoundTrip returns how long the server took to answer this connection's first request, or
// 0 without a connection.
func (c *Client) SetupRoundTrip() time.Duration {
	s, err := c.current()
	if err != nil {
		return 0
	}
	return s.setupRoundTrip
}

// sendsProbes reports whether round trips must reach the robot, and the server may be a gateway.
func (s *session) sendsProbes() bool {
	return s.cfg.Clock != nil && strings.HasSuffix(s.version, ours)
}

// askFirstProbe delays the setup until the robot has answered. Stamps cannot show a backlog that
// precedes the first reading.
func (s *session) askFirstProbe(now time.Time) error {
	return s.own(now, player.Addr{Interf: player.InterfacePlayer}, iface.ReqPlayerProbe, nil, func(a answer) error {
		if a.err != nil {
			return fmt.Errorf("reach the robot behind the gateway: %w", a.err)
		}
		s.noteSeveralClocks(a)
		return s.endFirstRoundTrip(now)
	})
}

func (s *session) endFirstRoundTrip(sent time.Time) error {
	s.setupRoundTrip = time.Since(sent)
	return s.own(time.Now(), player.Addr{Interf: player.InterfacePlayer}, player.PlayerDevlist, nil, s.checkWorld)
}

// noteRoundTrip takes the reply to a request. A gateway answers most of them without the link to its robot.
func (s *session) noteRoundTrip(x *exchange) {
	isProbe := x.id == id(player.Addr{Interf: player.InterfacePlayer}) && x.subtype == iface.ReqPlayerProbe
	if s.sendsProbes() && !isProbe {
		return
	}
	if took := s.lastRead.Sub(x.at); !s.hasRoundTrip || took < s.quickestRoundTrip {
		s.quickestRoundTrip = took
		s.hasRoundTrip = true
	}
}

// askClock sends a request that the server answers itself, however busy its drivers are.
func (s *session) askClock(now time.Time) error {
	if s.askingClock || len(s.listed) == 0 {
		return nil
	}
	s.askingClock = true
	s.clockAt = now
	// It never expires, or a backlog's late answer would pass for that of the next request.
	addr := player.Addr{Interf: player.InterfacePlayer}
	if s.sendsProbes() {
		return s.ask(&exchange{id: id(addr), subtype: iface.ReqPlayerProbe, fn: s.takeClock}, addr, nil)
	}
	x := &exchange{id: id(addr), subtype: player.PlayerDriverinfo, fn: s.takeClock}
	return s.ask(x, addr, &iface.DeviceDriverinfo{Addr: s.listed[0]})
}

func (s *session) takeClock(a answer) error {
	s.askingClock = false
	s.queueProbe.end(s.clockAt, s.lastRead)
	s.clockWanted.Store(false)
	if a.err != nil {
		return nil
	}
	s.noteSeveralClocks(a)
	clock := a.header.Timestamp
	if !(clock > 0) && !s.canPause() { // this server leaves the time out
		clock = s.lastRead.Sub(s.upAt).Seconds() - unstampedOrigin
	}
	switch {
	case s.cfg.Clock == nil, s.hasSeveralClocks.Load():
	case s.sendsProbes():
		s.cfg.Clock(s.clockAt, iface.DecodeClockReport(clock, a.body))
	default:
		s.cfg.Clock(s.clockAt, player.ClockReport{Clock: clock})
	}
	s.reviewGroups(s.lastRead, clock)
	return nil
}

// noteSeveralClocks takes the reply to a probe that names no device.
func (s *session) noteSeveralClocks(a answer) {
	if s.sendsProbes() && s.cfg.DeviceClock != nil && a.header.Type == player.Nack {
		s.hasSeveralClocks.Store(true)
	}
}
