//go:build unix

package brokertest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/drive/ledger"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/extensions/nats/natstest"
	"callboard/bridge/extensions/nats/pool"
	"callboard/bridge/overlay/api"
	"callboard/bridge/store"
	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"

	"github.com/nats-io/nats.go/jetstream"
)

// Forbidden is the speed, in m/s, that tests send to held robots.
const Forbidden = 0.9

// Order sends a command without arguments, and returns its result.
func (s *Succession) Order(c *callboard.Client, robot, name string) string {
	s.Helper()
	result, err := c.Command(s.Ctx, callboard.Command{Robot: robot, Name: name})
	s.Must(err)
	return string(result)
}

// WantHeld checks that a robot refuses a velocity, and returns the refusal.
func (s *Succession) WantHeld(c *callboard.Client, robot string) string {
	s.Helper()
	_, err := c.Command(s.Ctx, callboard.Command{Robot: robot, Name: "velocity", Args: []any{Forbidden, 0, 0}})
	if err == nil || !strings.Contains(err.Error(), "conflict") {
		s.Fatalf("a velocity for the held robot %s: %v", robot, err)
	}
	return ages.ReplaceAllString(err.Error(), "(for some time")
}

var ages = regexp.MustCompile(`\(for [0-9hms]+`)

// WantMotions is wantSpeeds without the stops.
func (s *Succession) WantMotions(want ...float64) {
	s.Helper()
	s.AwaitSpeed(want[len(want)-1])
	if got := slices.DeleteFunc(s.Robot.Speeds(), func(v float64) bool { return v == 0 }); !slices.Equal(got, want) {
		s.Errorf("the robot received the motions %v, want %v", got, want)
	}
}

// FailOver kills the active broker, and returns a client of its successor.
func (s *Succession) FailOver() *callboard.Client {
	s.Helper()
	if s.Twins != nil {
		return s.LoseSide("killed")
	}
	s.Active.Kill()
	s.Active = s.Next()
	return s.Connect(s.Active)
}

func (s *Succession) LoseSide(how string) *callboard.Client {
	active := s.Twins.AwaitSync()
	mend := s.Twins.Lose(how, active)
	s.Active = s.Twins.Sides[1-active]
	c := s.Connect(s.Active)
	mend()
	return c
}

func (s *Succession) AwaitHoldStored() {
	s.Helper()
	s.Until("the hold is stored", func() bool {
		answer, err := rig.Of(s).HTTP().Get(s.Active.URL + "/api/robots")
		s.Must(err)
		defer answer.Body.Close()
		list, err := io.ReadAll(answer.Body)
		s.Must(err)
		return strings.Contains(string(list), `"hold":`) && !strings.Contains(string(list), `"unstored"`)
	})
}

// Probe sends an unbounded velocity to each robot. Its reply follows any inherited stop,
// and the clearing of that stop's record.
func (s *Succession) Probe(p *rig.Broker, speed float64, robots ...string) {
	s.Helper()
	s.Until("the robots are up", func() bool { return rig.Of(s).RobotsUp(p.URL) >= len(robots) })
	c := s.Connect(p)
	defer c.Close()
	for _, robot := range robots {
		_, err := c.Command(s.Ctx, callboard.Command{Robot: robot, Name: "velocity", Args: []any{speed, 0, 0}, Detach: true})
		s.Must(err)
	}
}

// StartLogged starts a broker, and returns a function that waits for a warning with a text.
func (s *Succession) StartLogged(file, message string) (p *rig.Broker, awaitWarning func(text string)) {
	p = rig.Of(s).Serve(file)
	return p, func(text string) {
		s.Helper()
		s.Until("the broker warns of "+text, func() bool {
			return slices.ContainsFunc(strings.Split(p.Log.String(), "\n"), func(line string) bool {
				return strings.Contains(line, "WARN") && strings.Contains(line, message) && strings.Contains(line, text)
			})
		})
	}
}

func (s *Succession) RemoveFromFleet() {
	board, err := s.Bucket.Read(s.Ctx)
	s.Must(err)
	s.Must(s.Bucket.Remove(s.Ctx, board.Servers()))
}

// KeepOnlyNameInClaim rewrites the claim as release 0.3 stored it, with a stop that is owed to r0.
func (s *Succession) KeepOnlyNameInClaim() {
	entry, err := s.Claims.Get(s.Ctx, "claim."+natsconn.Key(s.Address))
	s.Must(err)
	var c struct {
		Owner string
		Turn  uint64
	}
	s.Must(json.Unmarshal(entry.Value(), &c))
	_, err = s.Claims.Put(s.Ctx, entry.Key(), fmt.Appendf(nil, `{"broker":%q,"turn":%d,"owed":["r0"]}`, c.Owner, c.Turn))
	s.Must(err)
}

// KeepOnlyNameInStore replaces the stored stops by one that names only r0, as those of release 0.3 do.
func (s *Succession) KeepOnlyNameInStore() {
	store, err := store.Open(store.Config{Dir: s.Active.DataDir(), Broker: "a"})
	s.Must(err)
	stored := api.Spaces{}
	stored.Restore(store.Restored().Records, api.SpaceStops)
	stop := ledger.StoredStop{Stop: ledger.Stop{Robot: "r0"}, IsOwed: true}
	store.Append(stored[api.SpaceStops].ChangesTo(api.Values{stop.Key(): api.EncodeValue(stop)}).Records(api.SpaceStops))
	s.Must(store.Close())
}

// Succession is a robot named r0, the broker process that reads it, and a successor.
type Succession struct {
	testing.TB
	Ctx    context.Context
	Robot  rig.Robot
	Active *rig.Broker
	Next   func() *rig.Broker // starts the successor, unless it is running
	NATS   natstest.Servers
	Claims jetstream.KeyValue // of a fleet
	Bucket *pool.Bucket

	Address string // of the robot
	File    string // the successor's configuration, except in a pair
	Twins   *rig.Pair
}

// NewSuccession starts the deployment "restart", "pair", "store" or "fleet".
func NewSuccession(t testing.TB, deployment string) *Succession {
	return NewSuccessionWith(t, deployment, "")
}

// NewSuccessionWith appends tables to the configuration of each broker that may read the robot.
func NewSuccessionWith(t testing.TB, deployment, more string) *Succession {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	s := &Succession{TB: t, Ctx: ctx}
	address := rig.Of(s).Player(&s.Robot).Address
	s.Address = address
	tables := fmt.Sprintf("[[player]]\naddress = %q\nrobot = \"r0\"\n", address) + more
	var first, second string
	switch deployment {
	case "pair", "unwitnessed":
		w := NewTwinsWith(t, deployment == "pair", address, more, "")
		i := w.AwaitSync()
		s.Twins = w
		s.Active, s.Next = w.Sides[i], func() *rig.Broker { return w.Sides[1-i] }
		return s
	case "restart":
		first = rig.Of(s).Configure("a", tables)
		second = first
	case "store":
		s.NATS = natstest.For(t, 1)
		tables += "[store]\nlease = 1\n" + s.NATS.TOML()
		first, second = rig.Of(s).Configure("a", tables), rig.Of(s).Configure("a", tables)
	case "fleet":
		tables = s.CreateFleet(address) + more
		first, second = rig.Of(s).Configure("a", tables), rig.Of(s).Configure("b", tables)
	}
	s.File = second
	s.Active, s.Next = rig.Of(t).Serve(first), func() *rig.Broker { return rig.Of(t).Serve(second) }
	return s
}

func (s *Succession) Must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *Succession) Until(what string, ok func() bool) {
	s.Helper()
	if !rig.Of(s).Eventually(ok) {
		s.Fatalf("timed out waiting until %s; the robot received %v", what, s.Robot.Speeds())
	}
}

func (s *Succession) CreateFleet(address string) (table string) {
	s.NATS = natstest.For(s, 1)
	conn, err := natsconn.Connect(s.Ctx, config.NATS{Servers: s.NATS.URLs()}, natsconn.Options{})
	s.Must(err)
	s.Cleanup(conn.Close)
	bucket, err := pool.Create(s.Ctx, conn, config.Fleet{Name: "lab", Replicas: 1})
	s.Must(err)
	s.Must(bucket.Add(s.Ctx, []config.Player{{Address: address, Robot: "r0"}}))
	s.Bucket = bucket
	js, err := jetstream.New(conn)
	s.Must(err)
	s.Claims, err = js.KeyValue(s.Ctx, "callboard-fleet-lab")
	s.Must(err)
	return "[pool]\nname = \"lab\"\n" + s.NATS.TOML()
}

// Connect waits until a broker reads the robot, and returns a client of it.
func (s *Succession) Connect(p *rig.Broker) *callboard.Client {
	s.Helper()
	s.Until("the robot is up", func() bool { return rig.Of(s).RobotsUp(p.URL) >= 1 })
	c, err := rig.Of(s).Connect(s.Ctx, callboard.Config{Brokers: []string{p.URL}})
	s.Must(err)
	s.Cleanup(c.Close)
	return c
}

// Velocity sends a velocity with a duration, or else an unbounded one.
func (s *Succession) Velocity(c *callboard.Client, speed float64, seconds ...any) error {
	command := callboard.Command{Robot: "r0", Name: "velocity", Args: append([]any{speed, 0, 0}, seconds...), Detach: len(seconds) == 0}
	if !rig.Of(s).IsSimulated() {
		command.TTL = 4 // s: a broker that has just started or taken over may ask its neighbours for as long as the default
	}
	_, err := c.Command(s.Ctx, command)
	return err
}

// Drive commands a velocity and returns it as the robot received it.
func (s *Succession) Drive(c *callboard.Client, speed float64, seconds ...any) rig.Command {
	s.Helper()
	before := len(s.Robot.Commands())
	s.Must(s.Velocity(c, speed, seconds...))
	s.Until("the velocity arrives", func() bool { return slices.Contains(s.Robot.Speeds()[before:], speed) })
	return s.Robot.Commands()[before+slices.Index(s.Robot.Speeds()[before:], speed)]
}

// AwaitSpeed waits until the robot has a speed, and returns the command that set it.
func (s *Succession) AwaitSpeed(speed float64) (last rig.Command) {
	s.Helper()
	s.Until(fmt.Sprint("the speed is ", speed), func() bool {
		all := s.Robot.Commands()
		if len(all) > 0 {
			last = all[len(all)-1]
		}
		return len(all) > 0 && last.Speed == speed
	})
	return last
}

func (s *Succession) WantSpeeds(want ...float64) {
	s.Helper()
	if got := s.Robot.Speeds(); !slices.Equal(got, want) {
		s.Errorf("the robot received the speeds %v, want %v", got, want)
	}
}

// Written returns a number that grows whenever an owed stop is stored or cleared.
func (s *Succession) Written() float64 {
	if s.Claims == nil {
		return s.Metric("callboard_spool_records_total")
	}
	watcher, err := s.Claims.Watch(s.Ctx, "claim.>")
	s.Must(err)
	defer watcher.Stop()
	return float64((<-watcher.Updates()).Revision())
}

func (s *Succession) Metric(name string) float64 {
	value, err := rig.Of(s).Metric(s.Active.URL, name)
	s.Must(err)
	return value
}

// InDeployment runs a test in simulated time, unless its deployment needs a NATS server or
// begins with "real-".
func InDeployment(t *testing.T, deployment string, test func(t *testing.T)) {
	if deployment == "store" || deployment == "fleet" || strings.HasPrefix(deployment, "real-") {
		test(t)
		return
	}
	rig.Simulate(t, test)
}

func EachSuccession(t *testing.T, deployments string, test func(s *Succession)) {
	t.Parallel()
	for name := range strings.FieldsSeq(deployments) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			InDeployment(t, name, func(t *testing.T) {
				test(NewSuccession(t, strings.TrimPrefix(name, "real-")))
			})
		})
	}
}
