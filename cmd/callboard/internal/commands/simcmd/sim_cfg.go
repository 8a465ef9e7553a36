package simcmd

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"

	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdports"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/safefile"
	"callboard/player"
	"callboard/player/playercfg"
	"callboard/player/server"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"
)

// playerPlan is what a Player configuration serves of a simulated world.
type playerPlan struct {
	*simdriver.Plan
	robots    []playercfg.Robot
	firstPort int // the lowest in the file
}

// loadPlayerPlan reads a Player configuration and its world; listen returns the
// port of devices without one. Warnings are told, errors are the error.
func loadPlayerPlan(env *cmdutil.Env, open worldfile.Open, name, listen string) (*worldfile.World, *playerPlan, error) {
	f, file, err := loadPlayerConfig(env, open, name, listen)
	if err != nil {
		return nil, nil, err
	}
	world, err := cmdconfig.LoadWorld(env, open, file)
	if err != nil {
		return nil, nil, err
	}
	plan, problems := simdriver.NewPlan(f, world)
	if err := env.Problems(env.Fresh(problems)); err != nil {
		return nil, nil, err
	}
	if len(plan.Ports) == 0 {
		return nil, nil, fmt.Errorf("%s: no simulated device is served; expected a driver \"stage\" that provides a device", name)
	}
	firstPort, _ := f.PortRange()
	return world, &playerPlan{plan, f.Robots(), firstPort}, nil
}

// loadPlayerConfig reads a Player configuration, and returns the name of its world file.
func loadPlayerConfig(env *cmdutil.Env, open worldfile.Open, name, listen string) (*playercfg.File, string, error) {
	f, problems := playercfg.Load(playercfg.Config{Open: playercfg.Open(open), Name: name, Port: cmdports.PortOfAddress(listen)})
	if err := env.Problems(env.Fresh(problems)); err != nil {
		return nil, "", err
	}
	file, pos, ok := f.Worldfile()
	if !ok {
		return nil, "", fmt.Errorf("%s simulates nothing; expected a driver \"stage\" with a worldfile", name)
	}
	if _, err := safefile.Stat(file); err != nil {
		return nil, "", fmt.Errorf("%s: %s", pos, scenario.NoWorldfile(file, err))
	}
	return f, file, nil
}

// listenPlanned listens on the ports of a Player configuration: as written, moved, or free ones.
func (s *Simulation) listenPlanned(c SimulationConfig) error {
	host, text, err := net.SplitHostPort(c.Listen)
	if err != nil {
		return cmdutil.Usagef("--listen %q: expected HOST:PORT", c.Listen)
	}
	for _, port := range c.player.Ports {
		at := net.JoinHostPort(host, strconv.Itoa(port.Port))
		offset := 0
		if port.Port != 0 && (c.moved || text == "0") {
			at = c.Listen
			offset = port.Port - c.player.firstPort
		}
		listener, err := cmdports.ListenSimulated(c.Bind, at, offset, c.other)
		if err != nil {
			return err
		}
		driver, err := s.driver.Serve(port.Devices)
		if err == nil {
			err = s.serve(c, listener, []server.Driver{driver}, c.player.onPort(port))
		}
		if err != nil {
			return errors.Join(err, listener.Close())
		}
	}
	return nil
}

// ignoresPort reports whether the port of --listen has no effect, because the file names its own.
func (p *playerPlan) ignoresPort(listen string) bool {
	asked := cmdports.PortOfAddress(listen)
	return asked != 0 && !slices.ContainsFunc(p.Ports, func(port simdriver.PlannedPort) bool { return port.Port == asked })
}

// onPort returns the robots of a port with those of their devices that are
// served.
func (p *playerPlan) onPort(port simdriver.PlannedPort) cmdports.RobotPort {
	served := map[string]bool{}
	for _, d := range port.Devices {
		served[player.Addr{Interf: d.Interf, Index: d.Index}.String()] = true
	}
	out := cmdports.RobotPort{Devices: map[string][]string{}}
	for _, r := range p.robots {
		var devices []string
		for _, d := range r.Devices {
			if d.Port == port.Port && served[d.String()] {
				devices = append(devices, d.String())
			}
		}
		if len(devices) > 0 { // nobody drives a floor plan
			out.Robots = append(out.Robots, r.Name)
			out.Devices[r.Name] = devices
		}
	}
	return out
}
