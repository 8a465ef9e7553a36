package stageload

import (
	"context"
	"flag"
	"fmt"
	"net"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge"
	"callboard/bridge/benchtest"
	"callboard/bridge/config"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

var (
	steps     = flag.Int("steps", Cycle, "length of TestSimulatedTime")
	fleetSize = flag.Int("robots", 20, "number of robots in TestSimulatedTime, a multiple of 10")
	withRules = flag.Bool("rules", true, "whether TestSimulatedTime has rules")
)

// TestSimulatedTime runs the load over pipes, where a broker's work does not depend on the
// machine's speed. The counts part of make compare copies this package into the other commit
// and runs this test under valgrind, so the package may only use what release 0.5 has.
func TestSimulatedTime(t *testing.T) {
	runtime.MemProfileRate = 0 // as in the command
	synctest.Test(t, func(t *testing.T) {
		c := Config{Robots: *fleetSize, Beams: 181, Rules: *withRules, Dir: t.TempDir()}
		robots, subscriber := startInMemory(t, c)
		for range *steps {
			_, err := robots.step()
			check(t, err)
			time.Sleep(stepLength)
			synctest.Wait()
		}
		scans := *steps * c.Robots
		if got := int(subscriber.Notifications.Load()); got != scans/Cycle {
			t.Fatalf("%d notifications for %d scans, want a tenth", got, scans)
		}
		var memory runtime.MemStats
		runtime.ReadMemStats(&memory)
		fmt.Printf("events: readings allocations bytes\nsummary: %d %d %d\n", 2*scans, memory.Mallocs, memory.TotalAlloc)
	})
}

func startInMemory(t *testing.T, c Config) (*fleet, *benchtest.Subscriber) {
	ctx := t.Context()
	robots := &fleet{}
	pipes := map[string]*server.PipeListener{}
	check(t, robots.start(ctx, c, func() (net.Listener, error) {
		address := fmt.Sprintf("stage:%d", 6665+len(pipes))
		pipes[address] = server.NewPipeListener(address, 0)
		return pipes[address], nil
	}))
	t.Cleanup(func() { check(t, robots.servers.Wait()) })

	path, err := c.writeFile(robots)
	check(t, err)
	settings, problems := config.Load(path, nil)
	check(t, problems.Err())
	clients := server.NewPipeListener("127.0.0.1:8800", 0)
	broker, err := bridge.New(bridge.Config{Config: settings, Listener: clients, Dial: func(ctx context.Context, address string) (net.Conn, error) {
		return pipes[address].Dial(ctx, address)
	}})
	check(t, err)
	ended := make(chan error, 1)
	go func() { ended <- broker.Run(ctx) }()
	t.Cleanup(func() { check(t, <-ended) })
	time.Sleep(time.Second) // the robots connect first, or the subscriber would see a varying number come up

	dial := func(ctx context.Context, _, address string) (net.Conn, error) { return clients.Dial(ctx, address) }
	subscriber, err := benchtest.Attach(ctx, broker.URL(), "", dial, nil)
	check(t, err)
	t.Cleanup(func() { _ = subscriber.Close() }) // the broker may close first
	check(t, subscriber.Subscribe(ctx, protocol.Subscription{ID: "near", Condition: benchtest.Near}))
	time.Sleep(stepLength / 3) // so that steps do not coincide with timers
	return robots, subscriber
}

func check(t *testing.T, err error) {
	if err != nil {
		t.Helper()
		t.Fatal(err)
	}
}
