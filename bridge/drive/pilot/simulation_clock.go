package pilot

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/planners"
	"callboard/bridge/robots/layout"
	"callboard/player"
	"callboard/player/iface"
)

const (
	// minPatience is how long a simulator's readings may pause. Recognising a paused one takes over 1 s.
	minPatience = 2 * time.Second
	// missedReadings is the patience with a simulator that is slower than that.
	missedReadings = 3
	// defaultStep is Stage's, and applies until the second reading.
	defaultStep = 100 * time.Millisecond
	// longestStep bounds what one reading adds, so that no stamp overflows the clock.
	longestStep = 2 * longestTTL
)

// simulationClock follows the stamps of a simulated robot's base.
type simulationClock struct {
	hasSimulation atomic.Bool // the server has one
	isSimulated   atomic.Bool // the base is, so durations count its stamps

	mu        sync.Mutex
	base      player.Addr
	time      time.Duration
	step      time.Duration
	stamp     float64          // s, of the latest reading
	readAt    time.Time        // when that arrived; zero: this connection has had none
	intervals [2]time.Duration // in real time, between the latest readings
}

// restart follows a new connection.
func (c *simulationClock) restart(hasSimulation bool) {
	c.hasSimulation.Store(hasSimulation)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.step = defaultStep
	c.readAt = time.Time{}
	clear(c.intervals[:])
}

// setBase takes the robot's base, or nil. A real base stays real beside a simulation, but an
// obstacle avoider there drives a simulated one.
func (c *simulationClock) setBase(base *player.Device) {
	if base == nil {
		return
	}
	c.isSimulated.Store(base.Simulated() || c.hasSimulation.Load() && planners.Is(base.Addr, base.Driver))
	c.mu.Lock()
	defer c.mu.Unlock()
	c.base = layout.Bare(base.Addr)
}

// observe takes a position2d reading.
func (c *simulationClock) observe(h player.Header) {
	if !c.isSimulated.Load() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if layout.Bare(h.Addr) != c.base {
		return
	}
	now := time.Now()
	if seconds := h.Timestamp - c.stamp; !c.readAt.IsZero() {
		if seconds > 0 {
			c.step = duration(min(seconds, longestStep.Seconds())).Round(time.Microsecond)
			c.time += c.step
			c.intervals = [2]time.Duration{now.Sub(c.readAt), c.intervals[0]}
		} else if !(seconds < 0) { // a frozen or invalid stamp shows no time
			return
		}
	}
	c.stamp = h.Timestamp
	c.readAt = now
}

func (c *simulationClock) state() motion.Simulation {
	c.mu.Lock()
	defer c.mu.Unlock()
	usualInterval := min(c.intervals[0], c.intervals[1]) // one may be a pause
	return motion.Simulation{Time: c.time, Step: c.step, KnownAt: c.readAt, Patience: max(minPatience, missedReadings*usualInterval)}
}

// simulationState is motion.Machine.Simulation.
func (p *Pilot) simulationState() (motion.Simulation, bool) {
	if !p.clock.isSimulated.Load() {
		return motion.Simulation{}, false
	}
	state := p.clock.state()
	state.TakesTiming = p.server.Connection.Native()
	if awaitsFirstStep := state.TakesTiming && state.KnownAt.IsZero(); awaitsFirstStep {
		state.KnownAt = time.Now()
	} else if pausedAt := p.robot.LastPausedAt(); pausedAt.After(state.KnownAt) {
		state.KnownAt = pausedAt
	}
	return state, true
}

// writeTiming sends an action's Timing, if it has one.
func (p *Pilot) writeTiming(ctx context.Context, a motion.Action) error {
	if a.Timing == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, stopTime)
	defer cancel()
	body := &iface.Position2DCmdDuration{Seconds: a.Timing.Duration.Seconds()}
	if a.Timing.IsExtension {
		body.Extends = 1
	}
	return p.server.Connection.Send(ctx, a.Command.Device, iface.CmdPosition2DDuration, body)
}

// retime tells the simulator of an extension.
func (p *Pilot) retime(ctx context.Context, a motion.Action) {
	err := p.writeTiming(ctx, a)
	p.update(func(m *motion.Machine) { m.Retimed(a, err) })
}
