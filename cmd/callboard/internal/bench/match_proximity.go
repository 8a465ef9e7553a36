package bench

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"time"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// fleetConditions are the five questions of the workload "fleet".
var fleetConditions = []string{
	`nearest.distance < 0.5`,
	`inside("dock") && occupancy("dock") > 3`,
	`moved(10) < 0.1`,
	`elapsed(inside("dock")) > 60`,
	`age(laser) > 2`,
}

// roamingFleet is a square world with one robot per 4 m². Each drives at 0.5 m/s and
// reports its pose at 10 Hz.
type roamingFleet struct {
	offline *subscribe.Offline
	side    float64 // m
	robots  []roamingRobot
	pose    iface.Position2DData
	steps   int
	matched int
}

type roamingRobot struct {
	session      *subscribe.Session
	base         *player.Device
	x, y, dx, dy float64
}

// newRoamingFleet subscribes to the conditions with the trigger "change".
func newRoamingFleet(robots int, conditions ...string) (*roamingFleet, error) {
	m, err := subscribe.New(subscribe.Config{Zones: map[string][][2]float64{"dock": {{0, 0}, {8, 0}, {8, 8}, {0, 8}}}})
	if err != nil {
		return nil, err
	}
	for i, text := range conditions {
		sub, problem := m.Compile(protocol.Subscription{ID: "bench", Condition: text, Trigger: protocol.TriggerChange})
		if problem != nil {
			return nil, problem
		}
		m.Install(subscribe.Key(i), []*subscribe.Subscription{sub})
	}
	c := &roamingFleet{offline: m.NewOffline(), side: 2 * math.Sqrt(float64(robots))}
	random := rand.New(rand.NewPCG(1, 1))
	for i := range robots {
		base := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}, Robot: fmt.Sprintf("r%05d", i)}
		s := c.offline.NewSession(subscribe.SessionConfig{Robot: base.Robot, Emit: func(*subscribe.Matched) { c.matched++ }})
		s.Up([]*player.Device{base})
		sin, cos := math.Sincos(random.Float64() * 2 * math.Pi)
		c.robots = append(c.robots, roamingRobot{s, base, random.Float64() * c.side, random.Float64() * c.side, 0.05 * cos, 0.05 * sin})
	}
	return c, nil
}

// run simulates steps of 0.1 s. It returns the CPU time per pose in ns, garbage
// collection included, or the wall time where that is not available.
func (c *roamingFleet) run(ctx context.Context, steps int) float64 {
	began, used := time.Now(), processorTime()
	for end := c.steps + steps; c.steps < end && ctx.Err() == nil; c.steps++ {
		for i := range c.robots {
			r := &c.robots[i]
			if r.x += r.dx; r.x < 0 || r.x > c.side {
				r.dx = -r.dx
			}
			if r.y += r.dy; r.y < 0 || r.y > c.side {
				r.dy = -r.dy
			}
			c.pose.Pos.Px, c.pose.Pos.Py = r.x, r.y
			r.session.Arrive(player.Reading{Device: r.base, Subtype: iface.DataPosition2DState, Time: float64(c.steps) / 10, Payload: &c.pose})
			c.offline.Advance()
		}
	}
	if used = processorTime() - used; used == 0 {
		used = time.Since(began)
	}
	return float64(used) / float64(steps*len(c.robots))
}

// matchProximity compares the cost of a pose without a proximity condition, with one, and with a fleet function too.
func matchProximity(ctx context.Context, poses int, report func(Result)) error {
	for _, robots := range []int{100, 1_000, 10_000} {
		var cost [3]float64
		for i, conditions := range [][]string{nil, {"neighbours(1) > 0"}, {"neighbours(1) > 0", "fleet_avg(position.speed) > 1"}} {
			c, err := newRoamingFleet(robots, conditions...)
			if err != nil {
				return err
			}
			c.run(ctx, 5)
			runtime.GC()
			cost[i] = c.run(ctx, max(1, poses/robots))
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		name := fmt.Sprintf("proximity, %d robots", robots)
		report(Result{Case: name, Metric: "added", Value: cost[1] - cost[0], Unit: "ns"})
		report(Result{Case: name, Metric: "end-to-end", Value: cost[1], Unit: "ns"})
		report(Result{Case: name, Metric: "fleet function", Value: cost[2] - cost[1], Unit: "ns"})
	}
	return nil
}

// matchFleet measures fleetConditions once their windows are full.
func matchFleet(ctx context.Context, robots int, report func(Result)) error {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(220 << 20)) // else garbage may double the heap
	before := heap()
	c, err := newRoamingFleet(robots, fleetConditions...)
	if err != nil {
		return err
	}
	c.run(ctx, 110)
	c.matched = 0
	const seconds = 5
	cost := c.run(ctx, 10*seconds)
	if err := ctx.Err(); err != nil {
		return err
	}
	name := fmt.Sprintf("fleet, %d robots at 10 Hz", robots)
	report(Result{Case: name, Metric: "end-to-end", Value: cost, Unit: "ns"})
	report(Result{Case: name, Metric: "cores", Value: cost * 10 * float64(robots) / 1e9, Unit: "1"})
	report(Result{Case: name, Metric: "live heap", Value: float64(heap()) - float64(before), Unit: "B"})
	report(Result{Case: name, Metric: "peak memory", Value: float64(peakMemoryOf(nil)), Unit: "B"})
	report(Result{Case: name, Metric: "notifications", Value: float64(c.matched) / seconds, Unit: "1/s"})
	return nil
}
