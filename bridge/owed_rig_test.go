//go:build unix

package bridge_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge/benchtest"
	"callboard/bridge/config"
	"callboard/bridge/engine"
	"callboard/bridge/engine/enginetest"
	"callboard/bridge/fleet"
	callboard "callboard/clients/go"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"

	"github.com/nats-io/nats.go/jetstream"
)

// runaway is a base without a watchdog: it keeps its velocity when its clients leave.
type runaway struct {
	pub   server.Publisher
	index uint16

	mu       sync.Mutex
	received []wheelCommand
	left     []server.Client
	opened   time.Time // by the first of its current clients
}

type wheelCommand struct {
	speed float64 // m/s
	from  server.Client
	at    time.Time
}

func (r *runaway) Devices() []server.DeviceInfo {
	return []server.DeviceInfo{{Interf: player.InterfacePosition2D, Index: r.index, Driver: "runaway"}}
}
func (r *runaway) Attach(pub server.Publisher) { r.pub = pub }
func (r *runaway) Close(player.Addr)           {}

func (r *runaway) Open(player.Addr) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.opened = time.Now()
	return nil
}

func (r *runaway) Left(_ player.Addr, c server.Client) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.left = append(r.left, c)
}

func (r *runaway) Handle(c *server.Call) {
	v, ok := c.Payload.(*iface.Position2DCmdVel)
	if !ok {
		c.Nack(nil)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.received = append(r.received, wheelCommand{v.Vel.Px, c.Client(), time.Now()})
}

func (r *runaway) Run(ctx context.Context) error {
	for began, ticks := time.Now(), time.Tick(50*time.Millisecond); ctx.Err() == nil; <-ticks {
		r.pub.Publish(player.Addr{Interf: player.InterfacePosition2D, Index: r.index}, iface.DataPosition2DState, time.Since(began).Seconds(), &iface.Position2DData{})
	}
	return nil
}

func (r *runaway) commands() []wheelCommand {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.received)
}

// succession is a runaway named r0, the broker process that reads it, and a successor.
type succession struct {
	testing.TB
	ctx    context.Context
	robot  runaway
	active *benchtest.Process
	next   func() *benchtest.Process // starts the successor, unless it is running
	data   string                    // directory of a broker that restarts
	nats   enginetest.Servers
	claims jetstream.KeyValue // of a fleet
	bucket *fleet.Bucket

	address string // of the robot
	file    string // the successor's configuration, except in a pair
	twins   *twins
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
	address := s.serve(&s.robot)
	s.address = address
	tables := fmt.Sprintf("[[player]]\naddress = %q\nrobot = \"r0\"\n", address) + more
	var first, second string
	switch deployment {
	case "pair", "unwitnessed":
		w := newTwinsWith(t, deployment == "pair", address, more, "")
		i := w.inStep(ctx)
		s.twins = w
		s.active, s.next = w.sides[i], func() *benchtest.Process { return w.sides[1-i] }
		return s
	case "restart":
		first = s.configure("a", tables)
		second, s.data = first, filepath.Join(filepath.Dir(first), "data")
	case "store":
		s.nats = enginetest.For(t, 1)
		tables += "[store]\nlease = 1\n" + s.nats.TOML()
		first, second = s.configure("a", tables), s.configure("a", tables)
	case "fleet":
		tables = s.createFleet(address) + more
		first, second = s.configure("a", tables), s.configure("b", tables)
	}
	s.file = second
	s.active, s.next = startProcess(t, first), func() *benchtest.Process { return startProcess(t, second) }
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
	ctx, cancel := context.WithTimeout(s.ctx, patience)
	defer cancel()
	if err := benchtest.Until(ctx, what, func() (bool, error) { return ok(), nil }); err != nil {
		s.Fatalf("%v; the robot received %v", err, s.speeds())
	}
}

func (s *succession) serve(drivers ...server.Driver) (address string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	s.must(err)
	robot, err := server.New(server.Config{Listener: l, Drivers: drivers})
	s.must(err)
	var running sync.WaitGroup
	running.Go(func() { _ = robot.Run(s.ctx) })
	s.Cleanup(running.Wait)
	return l.Addr().String()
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

func (s *succession) configure(id, tables string) (path string) {
	path = filepath.Join(s.TempDir(), "callboard.toml")
	s.must(os.WriteFile(path, fmt.Appendf(nil, "[broker]\nid = %q\nlisten = %q\ndata = \"data\"\n[beacon]\nannounce = false\n%s", id, freeAddress(s), tables), 0o600))
	return path
}

// connect waits until a broker reads the robot, and returns a client of it.
func (s *succession) connect(p *benchtest.Process) *callboard.Client {
	s.Helper()
	s.until("the robot is up", func() bool { return benchtest.Up(s.ctx, p.URL, 1) == nil })
	c, err := callboard.Dial(s.ctx, callboard.Config{Brokers: []string{p.URL}})
	s.must(err)
	s.Cleanup(c.Close)
	return c
}

func (s *succession) velocity(c *callboard.Client, speed float64, seconds ...any) error {
	_, err := c.Command(s.ctx, callboard.Command{Robot: "r0", Name: "velocity", Args: append([]any{speed, 0, 0}, seconds...)})
	return err
}

// drive commands a velocity and returns it as the robot received it.
func (s *succession) drive(c *callboard.Client, speed float64, seconds ...any) wheelCommand {
	s.Helper()
	before := len(s.robot.commands())
	err := s.velocity(c, speed, seconds...)
	if err != nil && strings.Contains(err.Error(), "still asking its neighbours") { // that can take as long as a command lives
		err = s.velocity(c, speed, seconds...)
	}
	s.must(err)
	s.until("the velocity arrives", func() bool { return slices.Contains(s.speeds()[before:], speed) })
	return s.robot.commands()[before+slices.Index(s.speeds()[before:], speed)]
}

// awaitSpeed waits until the robot has a speed, and returns the command that set it.
func (s *succession) awaitSpeed(speed float64) (last wheelCommand) {
	s.Helper()
	s.until(fmt.Sprint("the speed is ", speed), func() bool {
		all := s.robot.commands()
		if len(all) > 0 {
			last = all[len(all)-1]
		}
		return len(all) > 0 && last.speed == speed
	})
	return last
}

func (s *succession) speeds() (all []float64) {
	for _, c := range s.robot.commands() {
		all = append(all, c.speed)
	}
	return all
}

func (s *succession) wantSpeeds(want ...float64) {
	s.Helper()
	if got := s.speeds(); !slices.Equal(got, want) {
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
	value, err := benchtest.Metric(s.active.URL, name)
	s.must(err)
	return value
}
