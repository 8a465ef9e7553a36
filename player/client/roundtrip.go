package client

import (
	"fmt"
	"slices"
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

// IsEchoing reports whether the latest answer for Config.Clock may only repeat the stamp of a
// gateway's last message.
func (c *Client) IsEchoing() bool { return c.isEchoing.Load() }

// sendsProbes reports whether round trips must reach the robot, and the server may be a gateway.
func (s *session) sendsProbes() bool {
	return s.cfg.Clock != nil && strings.HasSuffix(s.version, ours)
}

// isGateway tells a broker's gateway by its blackboard.
func (s *session) isGateway() bool {
	hasBlackboard := slices.ContainsFunc(s.listed, func(a player.Addr) bool { return a.Interf == player.InterfaceBlackboard })
	mayBeCutOff := len(s.listed) >= player.MaxDevices
	return s.sendsProbes() && (hasBlackboard || mayBeCutOff)
}

// askFirstProbe delays the setup until the robot has answered. Stamps cannot show a backlog that
// precedes the first reading.
func (s *session) askFirstProbe(now time.Time) error {
	return s.own(now, player.Addr{Interf: player.InterfacePlayer}, iface.ReqPlayerProbe, nil, func(a answer) error {
		if a.err != nil {
			return fmt.Errorf("reach the robot behind the gateway: %w", a.err)
		}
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
	s.setEchoing(a.header.Type == player.Nack && s.isGateway())
	clock := a.header.Timestamp
	if !(clock > 0) && !s.canPause() { // this server leaves the time out
		clock = s.lastRead.Sub(s.upAt).Seconds() - unstampedOrigin
	}
	if s.cfg.Clock != nil {
		s.cfg.Clock(s.clockAt, clock)
	}
	s.reviewGroups(s.lastRead, clock)
	return nil
}

func (s *session) setEchoing(isEchoing bool) {
	wasEchoing := s.client.isEchoing.Swap(isEchoing)
	if isEchoing && !wasEchoing {
		s.log.Warn("the gateway does not pass on its server's clock, so a delay before it can look like a slow simulator or a clock step; " +
			"put limits on the gateway's broker")
	}
}
