package simcmd

import (
	"context"
	"errors"
	"net"
	"strconv"

	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdports"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/demo"
	"callboard/cmd/callboard/internal/scaffold/instances"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/phrase"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"

	"golang.org/x/sync/errgroup"
)

// demoFloors are the simulations of a demo: one, or those of --instances.
type demoFloors struct {
	file        *worldfile.World
	simulations []*Simulation
	worlds      []demo.World           // the simulations, as the brokers see them
	ports       cmdports.PlayerServers // of all simulations, with the brokers' names for the robots
}

// checkInstances refuses what contradicts --instances.
func (d *demoRun) checkInstances() error {
	switch count := cmdconfig.InstanceCount(d.c); {
	case count > instances.Max:
		return cmdutil.Usagef("--instances %d: expected at most %d", count, instances.Max)
	case count > 0 && (d.roam || d.adhoc):
		return cmdutil.Usagef("--instances cannot be combined with --roam or --adhoc, whose brokers stand on one floor")
	}
	return nil
}

// simulate creates the simulations, on consecutive ports. Each has its own seed.
func (d *demoRun) simulate(file *worldfile.World, wander bool) (*demoFloors, error) {
	count := cmdconfig.InstanceCount(d.c)
	if count > 1 && count*carriers(file) > cmdconfig.MaxRobots {
		return nil, cmdutil.Usagef("--instances %d: the demo serves %d robots at most", count, cmdconfig.MaxRobots)
	}
	firstPort := cmdports.PortOfAddress(cmdports.WithPlayerPort(d.c, "127.0.0.1:6665"))
	floors := &demoFloors{file: file}
	for i := range max(count, 1) {
		port := firstPort
		if port != 0 {
			port += len(floors.ports)
		}
		if port > 65535 {
			return nil, errors.Join(cmdutil.Usagef("there are not enough ports above %d for all instances; choose a lower one with --player-port", firstPort), floors.ports.Close())
		}
		s, err := NewSimulation(SimulationConfig{
			File: file, planners: d.planners, seed: uint64(i), Logger: d.logger,
			Listen: net.JoinHostPort("127.0.0.1", strconv.Itoa(port)), other: !d.c.IsSet("player-port"),
			plan:   d.standby, // brokers in other processes fetch it from map:0
			Driver: simdriver.Config{Speed: 1, Wander: wander, Seed: uint64(i)},
		})
		if err != nil {
			return nil, errors.Join(err, floors.ports.Close())
		}
		prefix := ""
		if count > 0 {
			prefix = instances.Name(i) + "-"
		}
		floors.add(s, prefix, d.bundle.Zones)
	}
	return floors, nil
}

// add puts prefix before the names of a simulation's world and robots.
func (f *demoFloors) add(s *Simulation, prefix string, zones map[string][][2]float64) {
	world := demo.World{Name: prefix + scenario.WorldName(f.file.File), Prefix: prefix, Model: s.world, Driver: s.driver, Zones: zones}
	for _, port := range s.Ports {
		renamed := cmdports.RobotPort{Server: port.Server, Address: port.Address, Devices: map[string][]string{}}
		models := map[string]config.Robot{}
		for _, model := range port.Robots {
			renamed.Robots = append(renamed.Robots, prefix+model)
			renamed.Devices[prefix+model] = port.Devices[model]
			models[prefix+model] = config.Robot{Model: model}
		}
		player := cmdports.PlayerServers{renamed}.Players(world.Name)[0]
		if prefix != "" {
			player.Settings = models
		}
		world.Players = append(world.Players, player)
		f.ports = append(f.ports, renamed)
	}
	f.simulations = append(f.simulations, s)
	f.worlds = append(f.worlds, world)
}

func (f *demoFloors) robots() (names []string) {
	for _, port := range f.ports {
		names = append(names, port.Robots...)
	}
	return names
}

// title names the place in a sentence.
func (f *demoFloors) title() string {
	if len(f.worlds) == 1 {
		return f.file.Name
	}
	return phrase.Plural(len(f.worlds), "instance") + " of " + f.file.Name
}

// run runs all simulations until ctx ends.
func (f *demoFloors) run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, s := range f.simulations {
		group.Go(func() error { return s.Run(ctx) })
	}
	return group.Wait()
}
