package cmdports

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"callboard/bridge/config"
	"callboard/bridge/recording/replay"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/safetext"
	"callboard/player/server"

	"golang.org/x/sync/errgroup"
)

// printPort prints the address of a Player port with its robots. A terminal too narrow for
// their names gets the count; a program that reads the line gets them all.
func printPort(env *cmdutil.Env, address string, robots []string) {
	line := fmt.Sprintf("player://%s %s", address, strings.Join(robots, " "))
	if columns, n := env.Columns(env.Stdout), len(robots); columns > 0 && len(line) > columns && n > 2 {
		line = fmt.Sprintf("player://%s %d robots, %s to %s", address, n, robots[0], robots[n-1])
	}
	fmt.Fprintln(env.Stdout, safetext.Line(line))
}

// Players are the servers as a broker reads them.
func (s PlayerServers) Players(world string) []config.Player {
	var players []config.Player
	for _, port := range s {
		player := config.Player{Address: port.Address, World: world}
		if len(port.Robots) == 1 {
			player.Robot = port.Robots[0]
		} else {
			player.Robots = port.Devices
		}
		players = append(players, player)
	}
	return players
}

// PlayerServers are Player servers and the robots behind them.
type PlayerServers []RobotPort

// Run serves the recording until ctx ends.
func (s PlayerServers) Run(ctx context.Context, r *replay.Replay) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, port := range s {
		group.Go(func() error { return port.Server.Run(ctx) })
	}
	group.Go(func() error { return r.Run(ctx) })
	return group.Wait()
}

// Close lets go of the ports of servers that are not run.
func (s PlayerServers) Close() error {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	var errs []error
	for _, port := range s {
		errs = append(errs, port.Server.Run(ended))
	}
	return errors.Join(errs...)
}

// Print prints a line for each port.
func (s PlayerServers) Print(env *cmdutil.Env) {
	for _, port := range s {
		printPort(env, port.Address, port.Robots)
	}
}

// RobotPort is a Player server and the robots behind it.
type RobotPort struct {
	Server  *server.Server
	Address string // host:port
	Robots  []string
	Devices map[string][]string // that a broker needs to read, by robot: "position2d:0"
}
