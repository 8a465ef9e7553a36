package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"callboard/bridge/robots"
	callboard "callboard/clients/go"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/subscribe/protocol"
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
	ask        restrictions
	restricted bool                 // a rule has a limit or a latch
	robots     map[string]*wanderer // their fields belong to the simulation's goroutine
}

// restrictions returns those of the robots that are up, by name.
type restrictions func(context.Context) (map[string]robots.Restriction, error)

// wanderer is what the brokers allow one wandering robot.
type wanderer struct {
	model  *sim.Model
	stands bool
	limits []robots.Hold

	startsAt time.Duration // simulated; 0: the robot has not been up
	started  bool
}

// newWandering must be called before the simulation starts, or on its goroutine.
func newWandering(w World, ask restrictions, restricted bool) *wandering {
	g := &wandering{driver: w.Driver, ask: ask, restricted: restricted, robots: map[string]*wanderer{}}
	for _, name := range w.Driver.Robots() {
		r := &wanderer{model: w.Model.Find(name), stands: restricted}
		g.robots[w.Prefix+name] = r
		w.Driver.Wanderers().Limit(r.model, r.reduce)
	}
	return g
}

// wanders reports whether a robot is in one of the worlds whose robots wander.
func (n *Cluster) wanders(robot string) bool {
	return slices.ContainsFunc(n.wandering, func(world *wandering) bool { return world.robots[robot] != nil })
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
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		allowed, err := g.ask(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if refusal, ok := errors.AsType[*callboard.Error](err); ok && refusal.Code == protocol.Unavailable {
			continue // a pair is changing sides, so the last answer stands
		}
		if err != nil {
			return fmt.Errorf("listing the holds of wandering robots: %w", err)
		}
		// It fails only if the simulation has ended, or is too busy until the next tick.
		_ = g.driver.Do(ctx, func(w *sim.World) { g.apply(allowed, w.Time()) })
	}
}

// apply takes the robots that are up, at a simulated time.
func (g *wandering) apply(allowed map[string]robots.Restriction, now time.Duration) {
	for name, r := range g.robots {
		restriction, isUp := allowed[name]
		if !g.restricted {
			r.stands = restriction.Held
			continue
		}
		if isUp && r.startsAt == 0 {
			r.startsAt = now + firstStopTime
		}
		// Rules are blind at first, so the broker stops the robot. The simulator takes that for a client's command.
		if isUp && !r.started && now >= r.startsAt {
			r.started = true
			if !restriction.Driven {
				g.driver.Wanderers().Pause(r.model, now)
			}
		}
		r.stands = !isUp || !r.started || restriction.Held
		r.limits = restriction.Limits
	}
}
