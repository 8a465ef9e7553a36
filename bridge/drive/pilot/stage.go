package pilot

import (
	"math"
	"slices"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/bridge/robots/layout"
	"callboard/internal/concurrent"
	"callboard/player"
	"callboard/player/client"
)

// pausedStageError refuses a command that would wait in the socket, and run long after its ttl.
type pausedStageError struct{}

func (pausedStageError) Error() string {
	return "Stage does not answer, and may be paused in its window; until it resumes, only stops are sent"
}

// Unwrap lets stops pass the fence, and shows Player programs a robot that is away.
func (pausedStageError) Unwrap() []error { return []error{motion.ErrServerSilent, client.ErrAway} }

func (s *Server) silentSince() time.Time {
	if s.SilentSince == nil {
		return time.Time{}
	}
	return s.SilentSince()
}

func (s *Server) mayBePaused() bool { return !s.silentSince().IsZero() }

// NoteSilence makes the pilot look at Server.SilentSince.
func (p *Pilot) NoteSilence() { p.update(func(*motion.Machine) {}) }

const (
	clockWindow = time.Second // of real time, over which a clock's speed is measured
	fastClock   = 1.5         // times real time
)

// clockSpeed measures a simulation's clock after a timed motion has begun.
type clockSpeed struct {
	device concurrent.Pointer[player.Addr] // that got the motion; nil: nothing is to be measured

	// These belong to the caller of observe.
	startedAt  time.Time // zero: the next reading starts a measurement
	startStamp float64   // s
}

// observe takes a reading, and returns the clock's speed when a measurement ends, or else 0.
func (c *clockSpeed) observe(h player.Header) float64 {
	if device := c.device.Load(); device == nil || *device != layout.Bare(h.Addr) {
		return 0
	}
	if c.startedAt.IsZero() {
		c.startedAt = time.Now()
		c.startStamp = h.Timestamp
	}
	elapsed := time.Since(c.startedAt)
	if elapsed < clockWindow {
		return 0
	}
	c.startedAt = time.Time{}
	c.device.Store(nil)
	return (h.Timestamp - c.startStamp) / elapsed.Seconds()
}

// noteTimedMotion measures the clock of a simulated robot that was sent a velocity with a deadline.
func (p *Pilot) noteTimedMotion(device player.Addr) {
	if p.server.warnedOfClock.Load() || p.clockSpeed.device.Load() != nil {
		return
	}
	if slices.ContainsFunc(p.robot.Devices(), (*player.Device).Simulated) {
		p.clockSpeed.device.Store(new(device))
	}
}

func (p *Pilot) warnOfFastClock(h player.Header) {
	speed := p.clockSpeed.observe(h)
	if speed > fastClock && !p.server.warnedOfClock.Swap(true) {
		p.config.RobotLog.Warn("the simulation runs faster than real time, so a timed motion drives too far",
			"robot", p.name, "speed", math.Round(10*speed)/10,
			"hint", "durations are in real time; Stage keeps to it only with a window and speedup 1, and callboard sim at --speed 1")
	}
}
