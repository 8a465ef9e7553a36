package demo

import (
	"context"
	"log/slog"
	"time"

	"callboard/bridge/robots"
	"callboard/sim"
	"callboard/sim/simdriver"
)

const (
	// limitPeriod is how often the brokers are asked for their limits.
	limitPeriod = 100 * time.Millisecond
	// holdPeriod replaces it if no rule restricts a robot. The stop of a hold suspends wandering for longer.
	holdPeriod = 5 * time.Second
	// firstStopTime is how long, in simulated time, a broker may take to stop a robot that has come up.
	firstStopTime = time.Second
)

// wandering makes the simulator's wandering obey the limits and holds of the brokers. It sends no
// commands, so a client can still take a robot over.
type wandering struct {
	driver     *simdriver.Simulation
	roster     *roster
	logger     *slog.Logger
	restricted bool                 // a rule has a limit or a latch
	robots     map[string]*wanderer // their fields belong to the simulation's goroutine
}

// wanderer is what the brokers allow one wandering robot.
type wanderer struct {
	model  *sim.Model
	stands bool
	limits []robots.Hold

	startsAt time.Duration // simulated; 0: the robot has not been up
	started  bool
}

// newWandering must be called before the simulation starts.
func newWandering(w World, roster *roster, restricted bool, logger *slog.Logger) *wandering {
	g := &wandering{driver: w.Driver, roster: roster, logger: logger, restricted: restricted, robots: map[string]*wanderer{}}
	for _, name := range w.Driver.Robots() {
		r := &wanderer{model: w.Model.Find(name), stands: restricted}
		g.robots[name] = r
		w.Driver.Wanderers().Limit(r.model, r.reduce)
	}
	return g
}

func (r *wanderer) reduce(forward, turn float64) (float64, float64) {
	if r.stands {
		return 0, 0
	}
	return robots.Reduce(r.limits, forward, turn)
}

// run passes limits and holds to the simulation until ctx ends.
func (g *wandering) run(ctx context.Context) error {
	period := holdPeriod
	if g.restricted {
		period = limitPeriod
	}
	ticker := time.NewTicker(period)
	defer ticker.Stop()
	defer g.roster.transport.CloseIdleConnections()
	warned := false
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		listed, err := g.roster.list(ctx, g.driver.Robots())
		if applyErr := g.driver.Do(ctx, func(w *sim.World) { g.apply(listed, w.Time()) }); applyErr != nil {
			err = applyErr
		}
		if err != nil && ctx.Err() == nil && g.restricted && !warned {
			warned = true
			g.logger.Warn("could not read the limits of some robots; they do not wander meanwhile", "error", err)
		}
	}
}

// apply takes the robots that are up, at a simulated time.
func (g *wandering) apply(listed map[string]listedRobot, now time.Duration) {
	for name, r := range g.robots {
		status, isUp := listed[name]
		if !g.restricted {
			r.stands = status.Hold != nil
			continue
		}
		if isUp && r.startsAt == 0 {
			r.startsAt = now + firstStopTime
		}
		// Rules are blind at first, so the broker stops the robot. The simulator takes that for a client's command.
		if isUp && !r.started && now >= r.startsAt {
			r.started = true
			if status.Driver == nil {
				g.driver.Wanderers().Pause(r.model, now)
			}
		}
		r.stands = !isUp || !r.started || status.Hold != nil
		r.limits = status.limits()
	}
}
