package experiment

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"callboard/cmd/callboard/internal/experiments/fault"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/sim"
	"callboard/sim/simdriver"
)

// checkFaults refuses a fault that matches no device, and warns of one that starts too late.
func (e *Experiment) checkFaults() error {
	c := &e.config
	if len(c.Faults) == 0 {
		return nil
	}
	world, err := sim.New(sim.Config{World: c.Scenario.World})
	if err != nil {
		return err
	}
	stepper, err := simdriver.NewStepper(simdriver.Config{World: world}, c.Scenario.Name, c.Plan)
	if err != nil {
		return err
	}
	for _, f := range c.Faults {
		if err := checkFault(f, stepper); err != nil {
			return err
		}
		if end := c.Duration.Seconds(); f.From > end {
			e.warnings = append(e.warnings, fmt.Sprintf("--fault %q starts after the run ends at %g s", f, end))
		}
	}
	return nil
}

func checkFault(f fault.Fault, stepper *simdriver.Stepper) error {
	var candidates []string
	for robot, name := range stepper.Robots() {
		for _, d := range stepper.Devices(robot) {
			if !f.MatchesRobot(name) || !f.Kind.Affects(d.Interf) {
				continue
			}
			for _, address := range stepper.Addresses(robot, d.Addr) {
				if f.MatchesDevice(address) {
					return nil
				}
				candidates = append(candidates, address.String())
			}
		}
	}
	if len(candidates) == 0 {
		return fmt.Errorf("--fault %q matches no robot; expected a name such as %q", f, stepper.Robots()[0])
	}
	wanted := "device"
	if f.Kind == fault.Invalid {
		wanted = "device with ranges or coordinates"
	}
	sorting.Sort(candidates)
	return fmt.Errorf("--fault %q matches no %s; expected one of %s", f, wanted, strings.Join(slices.Compact(candidates), ", "))
}

// injectFaults puts an injector on each device that a fault matches.
func (s *simulator) injectFaults() {
	for robot, name := range s.Robots() {
		for _, d := range s.Devices(robot) {
			var faults []fault.Fault
			for _, f := range s.config.Faults {
				if f.MatchesRobot(name) && slices.ContainsFunc(s.Addresses(robot, d.Addr), f.MatchesDevice) {
					faults = append(faults, f)
				}
			}
			if len(faults) > 0 {
				s.Filter(robot, d.Addr, func() simdriver.Filter { return s.newFilter(faults) })
			}
		}
	}
}

func (s *simulator) newFilter(faults []fault.Fault) simdriver.Filter {
	injector := fault.NewInjector(faults)
	return func(now float64, update []player.Reading) []player.Reading {
		delivered, err := injector.Apply(now, update)
		s.err = cmp.Or(s.err, err)
		return delivered
	}
}
