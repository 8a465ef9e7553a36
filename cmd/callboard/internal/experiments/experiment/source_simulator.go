package experiment

import (
	"time"

	"callboard/cmd/callboard/internal/experiments/lockstep"
	"callboard/internal/cores"
	"callboard/player"
	"callboard/sim"
	"callboard/sim/simdriver"
)

// simulator is the source of a trial in the built-in simulator.
type simulator struct {
	*simdriver.Stepper
	config *Config
	floor  *floor
	seed   uint64
	world  *sim.World
	models modelOdometer
	log    simulatorLog
	pace   *lockstep.Pace // nil without Realtime
	err    error          // the first of a fault's injector
}

// newSimulator scatters the robots unless floor is nil.
func newSimulator(c *Config, floor *floor, seed uint64) (_ source, err error) {
	s := &simulator{config: c, floor: floor, seed: seed}
	if s.world, err = sim.New(sim.Config{World: c.world, Seed: seed}); err != nil {
		return nil, err
	}
	s.world.SetWorkers(cores.All() / cores.Count(c.Jobs)) // those that other trials leave free
	if floor != nil {
		if err := floor.scatter(s.world, seed); err != nil {
			return nil, err
		}
	}
	simulation := simdriver.Config{World: s.world, Wander: c.Wander, Seed: seed, Logger: s.log.logger()}
	if s.Stepper, err = simdriver.NewStepper(simulation, c.Scenario.Name, c.Plan); err != nil {
		return nil, err
	}
	s.injectFaults()
	s.models = newModelOdometer(s.world, s.Robots())
	if c.Realtime {
		s.pace = lockstep.NewPace(s.world.Interval())
	}
	return s, nil
}

func (s *simulator) Interval() time.Duration { return s.world.Interval() }

func (s *simulator) Time() time.Duration { return s.world.Time() }

func (s *simulator) Step(r simdriver.Receiver) error {
	s.Stepper.Step(r)
	s.models.step(s.world.Interval().Seconds())
	if s.pace != nil {
		s.pace.Stepped(time.Now())
	}
	return s.err
}

func (s *simulator) Close() error { return nil }

func (s *simulator) pacer() lockstep.Pacer {
	if s.pace == nil {
		return nil
	}
	return s.pace
}

// ports returns those of the Player configuration, or else one for each robot.
func (s *simulator) ports() (all []lockstep.Port, err error) {
	planned, err := s.plannedPorts()
	if err != nil {
		return nil, err
	}
	for _, plan := range planned {
		driver, err := s.Serve(plan.Devices)
		if err != nil {
			return nil, err
		}
		port := lockstep.Port{Number: plan.Port, Driver: driver}
		port.Apply = func(h player.Header, body any) (any, bool) { return s.Apply(driver, h, body) }
		for _, d := range plan.Devices {
			robot, isBase := s.RobotOf(d)
			port.Devices = append(port.Devices, lockstep.PortDevice{Addr: player.Addr{Interf: d.Interf, Index: d.Index}, Driver: d.Driver, Robot: robot, IsBase: isBase})
		}
		all = append(all, port)
	}
	return all, nil
}

func (s *simulator) plannedPorts() (all []simdriver.PlannedPort, err error) {
	if s.config.Plan != nil {
		return s.config.Plan.Ports, nil
	}
	for i := range s.Robots() {
		devices, err := s.PortOf(i)
		if err != nil {
			return nil, err
		}
		all = append(all, simdriver.PlannedPort{Port: i, Devices: devices})
	}
	return all, nil
}

// atRest makes a copy of the world, so the trial keeps its steps and its digest.
func (s *simulator) atRest() (source, error) {
	still := *s.config
	still.Wander = false
	return newSimulator(&still, s.floor, s.seed)
}

func (s *simulator) odometer() odometer { return s.models.read() }

func (s *simulator) warnings() (all []string) {
	if s.pace != nil && s.pace.Warning() != "" {
		all = append(all, s.pace.Warning())
	}
	return append(all, s.log.warnings()...)
}
