// Package scaletest measures networks of broker processes with many robots, clients and subscriptions.
package scaletest

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/benchtest"
)

func TestMain(m *testing.M) {
	benchtest.ServeIfAsked(bridge.Config{})
	os.Exit(m.Run())
}

func check(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// network is a ring of brokers that read equal shares of a fleet.
type network []*benchtest.Process

// startNetwork returns once all robots are up. They send no readings.
func startNetwork(tb testing.TB, mode string, brokers, robots int) network {
	fleet, err := benchtest.NewFleetOn(robots, 8, func(int) (net.Listener, error) { return net.Listen("tcp", "127.0.0.1:0") })
	check(tb, err)
	var serving sync.WaitGroup
	serving.Go(func() {
		if err := fleet.Run(tb.Context()); err != nil {
			tb.Error(err)
		}
	})
	tb.Cleanup(serving.Wait)
	links := make([]string, brokers)
	for i := range links {
		links[i], err = benchtest.FreeAddress()
		check(tb, err)
	}
	var ring network
	for i := range brokers {
		dir := tb.TempDir()
		file := filepath.Join(dir, "broker.toml")
		check(tb, os.WriteFile(file, []byte(configuration(i, dir, mode, links, fleet)), 0o600))
		process, err := benchtest.StartProcess(file, os.Stderr)
		check(tb, err)
		tb.Cleanup(process.Kill)
		ring = append(ring, process)
	}
	check(tb, benchtest.Up(tb.Context(), ring[0].URL, robots))
	return ring
}

func configuration(broker int, dir, mode string, links []string, fleet *benchtest.Fleet) string {
	var text strings.Builder
	fmt.Fprintf(&text, "[broker]\nid = 'b%d'\nlisten = '127.0.0.1:0'\ndata = %q\n", broker, filepath.Join(dir, "data"))
	if len(links) > 1 {
		fmt.Fprintf(&text, "links = %q\n[registry]\nmode = %q\n", links[broker], mode)
		if mode == "one" {
			text.WriteString("broker = 'b0'\n")
		}
	}
	for other, address := range links {
		adjacent := (broker+1)%len(links) == other || (other+1)%len(links) == broker
		if adjacent && other != broker {
			fmt.Fprintf(&text, "[[neighbour]]\nid = 'b%d'\naddress = %q\n", other, address)
		}
	}
	for robot, address := range fleet.Addresses() {
		if robot%len(links) == broker {
			fmt.Fprintf(&text, "[[player]]\naddress = %q\nrobot = %q\n", address, fleet.Robot(robot))
		}
	}
	return text.String()
}

// cores measures the CPU use of all brokers for some time.
func (n network) cores(tb testing.TB, duration time.Duration) float64 {
	before := n.cpuTime(tb)
	began := time.Now()
	time.Sleep(duration)
	return float64(n.cpuTime(tb)-before) / float64(time.Since(began))
}

// cpuTime returns the CPU time that all brokers have used.
func (n network) cpuTime(tb testing.TB) (sum time.Duration) {
	for _, process := range n {
		used, err := benchtest.Processor(process.PID())
		check(tb, err)
		sum += used
	}
	return sum
}
