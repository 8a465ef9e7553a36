package experiment

import (
	"cmp"
	"context"
	"math"
	"time"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/experiments/lockstep"
	"callboard/cmd/callboard/internal/experiments/stage"
	recorded "callboard/cmd/callboard/internal/recordings/odometer"
	"callboard/player"
	"callboard/player/playercfg"
	"callboard/sim/simdriver"
	"callboard/subscribe/view"
)

// realStage is the source of a trial in a Player process.
type realStage struct {
	*stage.World
	bases []*baseOdometer // by robot
}

// startStage scatters the robots unless floor is nil.
func startStage(ctx context.Context, c *Config, floor *floor, seed uint64) (_ source, err error) {
	open := c.Scenario.Open
	if floor != nil {
		if open, err = floor.scatterFiles(open, c.world, seed); err != nil {
			return nil, err
		}
	}
	world, err := c.Stage.Start(ctx, stage.Config{
		Layout: c.Layout, Open: playercfg.Open(open), Name: c.fileStem(seed), World: c.Scenario.Name, Timeout: cmp.Or(c.Timeout, lockstep.DefaultTimeout), Settings: c.Scenario.Robot,
	})
	if err != nil {
		return nil, err
	}
	s := &realStage{World: world}
	for robot := range world.Robots() {
		s.bases = append(s.bases, newBaseOdometer(world.Devices(robot)[0]))
	}
	return s, nil
}

func (s *realStage) Step(r simdriver.Receiver) error {
	if s.Time() == 0 {
		s.Latest(measuring{bases: s.bases}, 0) // the start poses
	}
	return s.World.Step(measuring{bases: s.bases, next: r})
}

func (s *realStage) pacer() lockstep.Pacer { return s.World }

func (s *realStage) ports() ([]lockstep.Port, error) { return s.Ports(), nil }

func (s *realStage) atRest() (source, error) { return &stillStage{realStage: s}, nil }

func (s *realStage) odometer() (o odometer) {
	for robot, base := range s.bases {
		o = append(o, recording.Motion{Robot: s.Robots()[robot], Distance: base.Distance(), Collisions: base.Collisions(), Turned: base.turned})
	}
	return o
}

func (s *realStage) warnings() []string { return s.Warnings() }

// stillStage repeats Stage's latest readings at each step, without starting the run.
type stillStage struct {
	*realStage
	now time.Duration
}

func (s *stillStage) Time() time.Duration { return s.now }

func (s *stillStage) Step(r simdriver.Receiver) error {
	s.now += s.Interval()
	s.Latest(r, seconds(s.now))
	return nil
}

// baseOdometer measures a robot by the readings of its base, as a query does.
type baseOdometer struct {
	recorded.Odometer
	addr   player.Addr
	views  *view.Robot
	turned float64 // rad
}

func newBaseOdometer(base *player.Device) *baseOdometer {
	o := &baseOdometer{addr: base.Addr}
	o.views = view.NewRobot(func(a *view.Arrival) {
		if a.Kind != view.KindPosition {
			return
		}
		o.Take(a)
		if before := a.Prev.Position; before != nil && !a.Now.Position.Stall {
			o.turned += math.Abs(a.Now.Position.Yaw - before.Yaw)
		}
	})
	o.views.Up([]*player.Device{base})
	return o
}

// arrive takes any reading of the robot.
func (o *baseOdometer) arrive(r player.Reading) {
	if r.Device.Addr == o.addr {
		o.views.Changed(r.Device)
		o.views.Arrive(r)
	}
}

// measuring passes the readings of each base to its odometer, and all to the next receiver, if there is one.
type measuring struct {
	bases []*baseOdometer
	next  simdriver.Receiver
}

func (m measuring) Changed(robot int, d *player.Device) { m.next.Changed(robot, d) }

func (m measuring) Arrive(robot int, r player.Reading) {
	m.bases[robot].arrive(r)
	if m.next != nil {
		m.next.Arrive(robot, r)
	}
}
