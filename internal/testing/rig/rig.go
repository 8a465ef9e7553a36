// Package rig runs whole brokers, robots and clients in simulated time; see DESIGN.md.
//
//	rig.Simulate(t, func(t *testing.T) {
//		r := rig.Of(t)
//		robot := &rig.Robot{}
//		broker := r.Broker("b", r.Player(robot).Table("r0"))
//		broker.AwaitRobots(1)
//		r.Must(rig.Drive(r.Client(broker), "r0", 0.5, time.Minute))
//		broker.Kill()
//		broker.Start()
//		r.Until("the robot stands", robot.IsStopped)
//	})
package rig

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"runtime/debug"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/benchtest"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/systemtest"
)

const (
	// watchdogLimit is the real time that one simulation may take, also on a busy machine.
	watchdogLimit = systemtest.Slowdown * 3 * time.Minute
	// simulatedPatience and realPatience are how long Until waits.
	simulatedPatience = 20 * time.Second
	realPatience      = time.Minute
	// simulatedYear is when a simulation starts. Brokers would take stamps of 2000, where
	// synctest starts, for those of a simulator.
	simulatedYear = 2020
	// longestPoll is the longest pause between two calls of Until's condition.
	longestPoll = 20 * time.Millisecond
)

// simulations holds the *Rig of each test that is inside Simulate, by the test's name.
var simulations sync.Map

// Rig starts the parts of a test, and ends them with it. Its Host is the test's own.
type Rig struct {
	testing.TB
	*Host
	network *memnet.Network // nil: real time
	seed    uint64
	hosts   atomic.Uint64 // made so far
	crashes sync.Map      // the *Process that was killed last, by data directory
}

// Simulate runs a test in simulated time. As with synctest.Test, the test cannot call
// t.Run or t.Parallel. CALLBOARD_SEED seeds all jitter; the default is 1.
func Simulate(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("CALLBOARD_SEED"), "1"), 10, 64)
	if err != nil {
		t.Fatalf("CALLBOARD_SEED: %v", err)
	}
	defer startWatchdog(t.Name(), watchdogLimit).Stop()
	defer simulations.Delete(t.Name())
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(simulatedYear, time.June, 1, 0, 0, 0, 0, time.UTC)))
		r := &Rig{TB: t, network: &memnet.Network{}, seed: seed}
		r.Host = r.NewHost()
		simulations.Store(t.Name(), r)
		t.Cleanup(r.finish)
		test(t)
	})
}

// SimulatedAndReal runs a test in simulated time, and again with real processes and sockets.
func SimulatedAndReal(t *testing.T, test func(t *testing.T)) {
	t.Run("simulated", func(t *testing.T) { Simulate(t, test) })
	t.Run("real", func(t *testing.T) {
		t.Parallel()
		test(t)
	})
}

// startWatchdog ends the process after a real time, because a stuck bubble cannot fail its test.
func startWatchdog(test string, limit time.Duration) *time.Timer {
	return time.AfterFunc(limit, func() {
		debug.SetTraceback("all")
		panic(fmt.Sprintf("rig: %s has run for %v of real time; look for a goroutine in its bubble that is not (durable)", test, limit))
	})
}

// finish lets pending timeouts expire. synctest reports a goroutine that remains as a deadlock.
func (r *Rig) finish() {
	r.network.Close()
	time.Sleep(time.Minute)
	if r.Failed() {
		r.Logf("simulated with CALLBOARD_SEED=%d", r.seed)
	}
}

// Of returns the rig of a test. Outside Simulate, that rig uses real time, sockets and
// processes, so -short skips the test.
func Of(t testing.TB) *Rig {
	t.Helper()
	if r, ok := simulations.Load(t.Name()); ok {
		return r.(*Rig)
	}
	if time.Now().Year() == simulatedYear {
		panic("rig: " + t.Name() + " is not the test that Simulate has passed in")
	}
	systemtest.Require(t)
	r := &Rig{TB: t}
	r.Host = r.NewHost()
	return r
}

// IsSimulated reports whether the test runs in simulated time.
func (r *Rig) IsSimulated() bool { return r.network != nil }

// Must fails the test on an error.
func (r *Rig) Must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// FreeAddress returns an address that nothing listens on, and that no other test takes.
func (r *Rig) FreeAddress() string {
	r.Helper()
	if r.IsSimulated() {
		return r.network.FreeAddress()
	}
	address, err := benchtest.FreeAddress()
	r.Must(err)
	return address
}

// Until polls a condition until it holds, or fails the test.
func (r *Rig) Until(what string, holds func() bool) {
	r.Helper()
	if !r.Eventually(holds) {
		r.Fatalf("timed out waiting until %s", what)
	}
}

// Eventually is Until for a caller that reports the failure itself.
func (r *Rig) Eventually(holds func() bool) bool {
	patience := realPatience
	if r.IsSimulated() {
		patience = simulatedPatience
	}
	began := time.Now()
	for pause := time.Millisecond; !holds(); pause = min(2*pause, longestPoll) {
		if time.Since(began) > patience {
			return false
		}
		time.Sleep(pause)
	}
	return true
}

// Go runs a service until stop is called or the test ends. Its error fails the test.
func (r *Rig) Go(run func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := run(ctx); err != nil {
			r.Errorf("a service ended with: %v", err)
		}
	}()
	stop = func() {
		cancel()
		<-ended
	}
	r.Cleanup(stop)
	return stop
}
