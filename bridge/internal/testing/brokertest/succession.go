//go:build unix

package bridge_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/engine"
	"callboard/bridge/engine/enginetest"
	"callboard/bridge/fleet"
	"callboard/bridge/internal/rig"
	callboard "callboard/clients/go"

	"github.com/nats-io/nats.go/jetstream"
)

// succession is a robot named r0, the broker process that reads it, and a successor.
type succession struct {
	testing.TB
	ctx    context.Context
	robot  rig.Robot
	active *rig.Broker
	next   func() *rig.Broker // starts the successor, unless it is running
	nats   enginetest.Servers
	claims jetstream.KeyValue // of a fleet
	bucket *fleet.Bucket

	address string // of the robot
	file    string // the successor's configuration, except in a pair
	twins   *rig.Pair
}

// newSuccession starts the deployment "restart", "pair", "store" or "fleet".
func newSuccession(t testing.TB, deployment string) *succession {
	return newSuccessionWith(t, deployment, "")
}

// newSuccessionWith appends tables to the configuration of each broker that may read the robot.
func newSuccessionWith(t testing.TB, deployment, more string) *succession {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	s := &succession{TB: t, ctx: ctx}
	address := rig.Of(s).Player(&s.robot).Address
	s.address = address
	tables := fmt.Sprintf("[[player]]\naddress = %q\nrobot = \"r0\"\n", address) + more
	var first, second string
	switch deployment {
	case "pair", "unwitnessed":
		w := newTwinsWith(t, deployment == "pair", address, more, "")
		i := w.AwaitSync()
		s.twins = w
		s.active, s.next = w.Sides[i], func() *rig.Broker { return w.Sides[1-i] }
		return s
	case "restart":
		first = rig.Of(s).Configure("a", tables)
		second = first
	case "store":
		s.nats = enginetest.For(t, 1)
		tables += "[store]\nlease = 1\n" + s.nats.TOML()
		first, second = rig.Of(s).Configure("a", tables), rig.Of(s).Configure("a", tables)
	case "fleet":
		tables = s.createFleet(address) + more
		first, second = rig.Of(s).Configure("a", tables), rig.Of(s).Configure("b", tables)
	}
	s.file = second
	s.active, s.next = rig.Of(t).Serve(first), func() *rig.Broker { return rig.Of(t).Serve(second) }
	return s
}

func (s *succession) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *succession) until(what string, ok func() bool) {
	s.Helper()
	if !rig.Of(s).Eventually(ok) {
		s.Fatalf("timed out waiting until %s; the robot received %v", what, s.robot.Speeds())
	}
}

func (s *succession) createFleet(address string) (table string) {
	s.nats = enginetest.For(s, 1)
	conn, err := engine.Connect(s.ctx, config.NATS{Servers: s.nats.URLs()}, engine.Options{})
	s.must(err)
	s.Cleanup(conn.Close)
	bucket, err := fleet.Create(s.ctx, conn, "lab", 1)
	s.must(err)
	s.must(bucket.Add(s.ctx, []config.Player{{Address: address, Robot: "r0"}}))
	s.bucket = bucket
	js, err := jetstream.New(conn)
	s.must(err)
	s.claims, err = js.KeyValue(s.ctx, "callboard-fleet-lab")
	s.must(err)
	return "[fleet]\nname = \"lab\"\n" + s.nats.TOML()
}

// connect waits until a broker reads the robot, and returns a client of it.
func (s *succession) connect(p *rig.Broker) *callboard.Client {
	s.Helper()
	s.until("the robot is up", func() bool { return rig.Of(s).RobotsUp(p.URL) >= 1 })
	c, err := rig.Of(s).Connect(s.ctx, callboard.Config{Brokers: []string{p.URL}})
	s.must(err)
	s.Cleanup(c.Close)
	return c
}

func (s *succession) velocity(c *callboard.Client, speed float64, seconds ...any) error {
	command := callboard.Command{Robot: "r0", Name: "velocity", Args: append([]any{speed, 0, 0}, seconds...)}
	if !rig.Of(s).IsSimulated() {
		command.TTL = 4 // s: a broker that has just started or taken over may ask its neighbours for as long as the default
	}
	_, err := c.Command(s.ctx, command)
	return err
}

// drive commands a velocity and returns it as the robot received it.
func (s *succession) drive(c *callboard.Client, speed float64, seconds ...any) rig.Command {
	s.Helper()
	before := len(s.robot.Commands())
	s.must(s.velocity(c, speed, seconds...))
	s.until("the velocity arrives", func() bool { return slices.Contains(s.robot.Speeds()[before:], speed) })
	return s.robot.Commands()[before+slices.Index(s.robot.Speeds()[before:], speed)]
}

// awaitSpeed waits until the robot has a speed, and returns the command that set it.
func (s *succession) awaitSpeed(speed float64) (last rig.Command) {
	s.Helper()
	s.until(fmt.Sprint("the speed is ", speed), func() bool {
		all := s.robot.Commands()
		if len(all) > 0 {
			last = all[len(all)-1]
		}
		return len(all) > 0 && last.Speed == speed
	})
	return last
}

func (s *succession) wantSpeeds(want ...float64) {
	s.Helper()
	if got := s.robot.Speeds(); !slices.Equal(got, want) {
		s.Errorf("the robot received the speeds %v, want %v", got, want)
	}
}

// written returns a number that grows whenever an owed stop is stored or cleared.
func (s *succession) written() float64 {
	if s.claims == nil {
		return s.metric("callboard_spool_records_total")
	}
	watcher, err := s.claims.Watch(s.ctx, "claim.>")
	s.must(err)
	defer watcher.Stop()
	return float64((<-watcher.Updates()).Revision())
}

func (s *succession) metric(name string) float64 {
	value, err := rig.Of(s).Metric(s.active.URL, name)
	s.must(err)
	return value
}
