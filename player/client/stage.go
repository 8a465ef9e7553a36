package client

import (
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"callboard/internal/concurrent"
	"callboard/player"
	"callboard/player/iface"
)

const (
	stageDriver = "stage"
	// stageIdle replaces Config.Idle, so that a pause is known after minSilence.
	stageIdle = minSilence / 2
	// slowBanner is the wait for a banner after which the server may be a paused Stage.
	slowBanner = 500 * time.Millisecond
	// stageInterval is the default time between two updates of a model, in s.
	stageInterval = 0.1
	// guessedInterval is the period of a model that has sent one reading. It is long, because
	// reopening a model that is merely slow would duplicate its readings.
	guessedInterval = time.Second
	// otherGuess alternates with it. A slow model's reading that has followed one reopening
	// by chance, and was taken for its result, therefore does not follow the next.
	otherGuess = 800 * time.Millisecond
)

// stageWatch recognises a real Stage that is paused in its window; see DESIGN.md.
type stageWatch struct {
	isStage      atomic.Bool
	silentSince  concurrent.Pointer[time.Time] // when it stopped answering; nil once its clock has moved
	hasKeepAlive bool                          // TCP ends the connection if the host dies
	clock        float64                       // s, simulated

	hold     openHold // of all devices
	isPolled bool     // see pollStageClock
	nextPoll time.Time
}

func (w *stageWatch) mayBePaused() bool { return w.silentSince.Load() != nil }

// keepAliver is a TCP connection.
type keepAliver interface {
	SetKeepAliveConfig(net.KeepAliveConfig) error
}

// IsStage reports whether the client is connected to real Stage, and not to Callboard's simulator.
func (c *Client) IsStage() bool {
	s, err := c.current()
	return err == nil && s.stage.isStage.Load()
}

// StageSilentSince returns when a real Stage stopped answering, if it may be paused, or else zero.
// Such a server obeys everything that it is sent meanwhile, whenever it resumes.
func (c *Client) StageSilentSince() time.Time {
	s, err := c.current()
	if err != nil {
		return time.Time{}
	}
	if since := s.stage.silentSince.Load(); since != nil {
		return *since
	}
	return time.Time{}
}

// recogniseStage looks for Stage's driver in a reply of the server, whoever has asked.
func (s *session) recogniseStage(h player.Header, body []byte) {
	if s.stage.isStage.Load() || strings.HasSuffix(s.version, ours) || driverIn(h, body) != stageDriver {
		return
	}
	s.stage.isStage.Store(true)
	s.stage.clock = h.Timestamp
	if tcp, ok := s.conn.(keepAliver); ok {
		const probes = 5
		keepAlive := net.KeepAliveConfig{Enable: true, Idle: s.cfg.Idle, Interval: s.cfg.RequestTimeout / probes, Count: probes}
		s.stage.hasKeepAlive = tcp.SetKeepAliveConfig(keepAlive) == nil
	}
}

// driverIn returns the driver that a reply names, or "".
func driverIn(h player.Header, body []byte) string {
	if h.Interf != player.InterfacePlayer {
		return ""
	}
	switch h.Subtype {
	case player.PlayerDev:
		var reply iface.DeviceReq
		if iface.Decode(body, &reply) == nil {
			return iface.GoString(reply.DriverName)
		}
	case player.PlayerDriverinfo:
		var reply iface.DeviceDriverinfo
		if iface.Decode(body, &reply) == nil {
			return iface.GoString(reply.DriverName)
		}
	}
	return ""
}

// noteStageClock ends a pause once the clock moves. A reply alone does not end it, because a
// paused Stage answers whenever its window gets an event.
func (s *session) noteStageClock(h player.Header) {
	before := s.stage.clock
	switch {
	case h.Type == player.Data && h.Timestamp > before:
		s.stage.clock = h.Timestamp
	case h.Type == player.Ack && h.Interf == player.InterfacePlayer:
		s.stage.clock = h.Timestamp
	}
	if s.stage.clock != before && s.stage.silentSince.Swap(nil) != nil {
		s.log.Info("Stage is running")
		s.mail.Store(true)
		s.due(s.lastRead)
	}
}

// watchStage takes the silence of a Stage whose host is alive.
func (s *session) watchStage(now time.Time, silence time.Duration) {
	if silence < minSilence {
		s.due(s.lastRead.Add(minSilence))
		return
	}
	if s.probing && !s.stage.mayBePaused() {
		s.stage.silentSince.Store(new(s.lastRead))
		s.log.Warn("Stage does not answer, and may be paused; keeping the connection")
	}
	if !s.cfg.WatchGroups || silence < s.cfg.Idle+s.cfg.RequestTimeout {
		return
	}
	for _, g := range s.groups {
		if heard, _, _ := g.allowance(); !g.silent && !heard.IsZero() {
			g.quiet = true
			s.silenceGroup(g, now)
		}
	}
}

// isStageModel reports whether real Stage's driver provides a device.
func (s *session) isStageModel(d *device) bool {
	return d.Driver == stageDriver && !strings.HasSuffix(s.version, ours)
}

// presumeRhythm lets the silence of a Stage model count from its first reading. Every model
// sends at a fixed interval, and another client may close it before minBeats have shown that.
func (s *session) presumeRhythm(d *device) {
	if d.rhythm.beats == 0 {
		guess := guessedInterval
		if d.usesOtherGuess {
			guess = otherGuess
		}
		d.rhythm.period = guess
		d.rhythm.step = guess.Seconds()
	}
	d.rhythm.isPresumed = !s.isDeclaredSlower(d)
}

// mayBeScheduled reports whether Stage may still have an update of a device's model in its queue.
// Reopening the device would then add a second one.
func (w *stageWatch) mayBeScheduled(d *device) bool {
	return w.hasKeepAlive && w.clock-d.stamp < 3*max(d.rhythm.step, stageInterval)
}

// takeDevicesAfterStep is takeDevices for a server that may be Stage. It asks for the drivers first,
// because Stage may just have closed the devices of another connection. If it was slow to accept
// this one, it may also be paused.
func (s *session) takeDevicesAfterStep(devices, unasked []player.Addr) error {
	if s.stage.hasKeepAlive && s.client.hadSlowBanner {
		s.stage.silentSince.Store(new(s.lastRead))
	}
	if s.stage.isStage.Load() || len(unasked) == 0 {
		s.stage.hold = s.stage.newHold(0)
		return s.takeDevices(devices)
	}
	self := player.Addr{Interf: player.InterfacePlayer}
	return s.own(time.Now(), self, player.PlayerDriverinfo, &iface.DeviceDriverinfo{Addr: unasked[0]}, func(a answer) error {
		if a.err != nil {
			return fmt.Errorf("ask for the driver of %s: %w", unasked[0], a.err)
		}
		return s.takeDevicesAfterStep(devices, unasked[1:])
	})
}
