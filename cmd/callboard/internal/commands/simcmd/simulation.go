package simcmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"time"

	"callboard/cmd/callboard/internal/commands/cmdports"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/worldmap"
	"callboard/internal/connlimit"
	"callboard/internal/cores"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"

	"golang.org/x/sync/errgroup"
)

// portsOfTheirOwn is how many robots get a port each; more share one.
const portsOfTheirOwn = 256

// Simulation is a simulated world behind Player servers.
type Simulation struct {
	file   *worldfile.World
	world  *sim.World
	driver *simdriver.Simulation
	Ports  cmdports.PlayerServers
	limit  *connlimit.Limit // of the connections of all ports
	speed  float64          // times real time; 0: as fast as it goes
	lasts  time.Duration    // simulated; 0: for ever
}

// SimulationConfig says what is simulated and where it is served.
type SimulationConfig struct {
	Bind     cmdutil.BindFunc
	File     *worldfile.World
	player   *playerPlan                   // what a Player configuration serves of it; nil: all robots
	planners map[string][]simdriver.Device // served beside the devices of a robot, by its name
	seed     uint64
	Driver   simdriver.Config // its World is made here
	Listen   string           // HOST:PORT of the first robot
	moved    bool             // the first port of player is served at listen, and the others follow
	other    bool             // a taken port: take a free one
	plan     bool             // each port of robots has the floor plan, too
	layouts  iface.Version
	Logger   *slog.Logger
}

// NewSimulation makes the world and listens for each robot.
func NewSimulation(c SimulationConfig) (*Simulation, error) {
	world, err := sim.New(sim.Config{World: c.File, Seed: c.seed})
	if err != nil {
		return nil, err
	}
	world.SetWorkers(cores.All())
	c.Driver.World, c.Driver.Logger = world, c.Logger
	driver, err := simdriver.New(c.Driver)
	if err != nil {
		return nil, err
	}
	s := &Simulation{file: c.File, world: world, driver: driver, limit: connlimit.New(connlimit.Limits{}), speed: c.Driver.Speed, lasts: c.Driver.Duration}
	listen := s.listenRobots
	if c.player != nil {
		listen = s.listenPlanned
	}
	if err := listen(c); err != nil {
		return nil, errors.Join(err, s.Ports.Close())
	}
	return s, nil
}

// listenRobots listens for each robot of the world, or where they are many for
// as many as a port can serve.
func (s *Simulation) listenRobots(c SimulationConfig) error {
	robots := s.driver.Robots()
	if len(robots) == 0 {
		return fmt.Errorf("%s has no robot: expected a position model at the top level; callboard init DIR --plan FILE puts robots on a ROS map", c.File.File)
	}
	beside := []server.Driver{s.driver.World()}
	if c.plan {
		plan, err := worldmap.Driver(scenario.WorldName(c.File.File), s.world)
		if err != nil {
			c.Logger.Warn("the world is served without its floor plan", slog.Any("error", err))
		} else {
			beside = append(beside, plan)
		}
	}
	perPort := 1
	if len(robots) > portsOfTheirOwn {
		perPort = s.driver.PerPort()
	}
	for i := 0; len(robots) > 0; i++ {
		group := robots[:min(perPort, len(robots))]
		robots = robots[len(group):]
		listener, err := cmdports.ListenSimulated(c.Bind, c.Listen, i, c.other)
		if err != nil {
			return err
		}
		if err := s.serveRobots(c, listener, group, beside); err != nil {
			return errors.Join(err, listener.Close())
		}
	}
	return nil
}

// serveRobots makes the Player server of a group of robots, and of what is beside
// them.
func (s *Simulation) serveRobots(c SimulationConfig, socket net.Listener, robots []string, beside []server.Driver) error {
	drivers, err := s.driver.Drivers(robots)
	if err != nil {
		return err
	}
	devices := map[string][]string{}
	for n, d := range drivers {
		devices[robots[n]] = readOf(d.Devices())
	}
	if planners := c.planners[robots[0]]; len(planners) > 0 && len(robots) == 1 {
		d, err := s.driver.Serve(planners)
		if err != nil {
			return err
		}
		drivers = append(drivers, d)
	}
	return s.serve(c, socket, slices.Concat(drivers, beside), cmdports.RobotPort{Robots: robots, Devices: devices})
}

// readOf returns the devices of a robot that a broker needs to read: all but
// those that show others once more.
func readOf(all []server.DeviceInfo) []string {
	var out []string
	for _, d := range all {
		if _, twin := player.TwinOf(d.Driver); !twin {
			out = append(out, player.Addr{Interf: d.Interf, Index: d.Index}.String())
		}
	}
	return out
}

// serve makes the Player server of a port.
func (s *Simulation) serve(c SimulationConfig, socket net.Listener, drivers []server.Driver, port cmdports.RobotPort) error {
	made, err := server.New(server.Config{Listener: socket, Drivers: drivers, Clock: s.driver.Clock, SimulationID: s.driver.ID(), Limit: s.limit, Logger: c.Logger, Layouts: c.layouts})
	if err != nil {
		return err
	}
	port.Server, port.Address = made, socket.Addr().String()
	s.Ports = append(s.Ports, port)
	return nil
}

// Run steps the world and serves it until ctx or the simulation's duration
// ends.
func (s *Simulation) Run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	ctx, over := context.WithCancel(ctx)
	for _, port := range s.Ports {
		group.Go(func() error { return port.Server.Run(ctx) })
	}
	group.Go(func() error {
		defer over() // the duration
		return s.driver.Run(ctx)
	})
	err := group.Wait()
	over()
	return err
}
