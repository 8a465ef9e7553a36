// Package simtest serves simulated robots to tests, over Player's protocol.
package simtest

import (
	"context"
	"errors"
	"slices"
	"testing"

	"callboard/player/playertest"
	"callboard/player/server"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"
	"callboard/worlds"

	"golang.org/x/sync/errgroup"
)

// Wander serves robots of a bundled world who drive about until the test ends, so
// many times as fast as real ones. It returns their addresses.
func Wander(t testing.TB, speed float64, robots ...string) []string {
	t.Helper()
	open, name := worlds.Robots(len(robots))
	return Serve(t, open, name, simdriver.Config{Speed: speed, Wander: true}, robots...)
}

// Serve serves robots of a world until the test ends, each at a port of its own. It
// returns their addresses.
func Serve(t testing.TB, open worldfile.Open, name string, how simdriver.Config, robots ...string) []string {
	t.Helper()
	return serve(t, open, name, how, 1, robots)
}

// Swarm is Wander with all robots at one port, by index, as callboard sim serves many.
func Swarm(t testing.TB, robots ...string) (address string) {
	t.Helper()
	open, name := worlds.Swarm(len(robots))
	return serve(t, open, name, simdriver.Config{Speed: 1, Wander: true}, len(robots), robots)[0]
}

func serve(t testing.TB, open worldfile.Open, name string, how simdriver.Config, perPort int, robots []string) []string {
	t.Helper()
	file, problems := worldfile.Load(open, name)
	if file == nil {
		t.Fatal(problems)
	}
	world, err := sim.New(sim.Config{World: file})
	if err != nil {
		t.Fatal(err)
	}
	how.World = world
	simulation, err := simdriver.New(how)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var group errgroup.Group
	var addresses []string
	for some := range slices.Chunk(robots, perPort) {
		drivers, err := simulation.Drivers(some)
		if err != nil {
			t.Fatal(err)
		}
		listener := playertest.Listen(t)
		player, err := server.New(server.Config{Listener: listener, Drivers: append(drivers, simulation.World()), Clock: simulation.Clock, SimulationID: simulation.ID()})
		if err != nil {
			t.Fatal(err)
		}
		group.Go(func() error { return player.Run(ctx) })
		addresses = append(addresses, listener.Addr().String())
	}
	group.Go(func() error { return simulation.Run(ctx) })
	t.Cleanup(func() {
		cancel()
		if err := group.Wait(); err != nil && !errors.Is(err, context.Canceled) {
			t.Errorf("the simulation ended with: %v", err)
		}
	})
	return addresses
}
