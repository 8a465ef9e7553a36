//go:build linux

package releases

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge/extensions/nats/natstest"
	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

// campus is a network of broker processes b0, b1 and so on, each with a Player server of robots.
// Robot r12 is the third of b1, if each has ten.
type campus struct {
	*brokertest.Succession
	bases   [][]*rig.Robot
	brokers []*rig.Broker
}

func newCampus(t testing.TB, brokers, robotsEach int, tables func(broker int) string) *campus {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	d := &campus{Succession: &brokertest.Succession{TB: t, Ctx: ctx}, bases: make([][]*rig.Robot, brokers)}
	var texts []string
	for b := range brokers {
		var drivers []server.Driver
		var robots strings.Builder
		for i := range robotsEach {
			base := &rig.Robot{Index: uint16(i)}
			d.bases[b] = append(d.bases[b], base)
			drivers = append(drivers, base)
			fmt.Fprintf(&robots, "r%d = [\"position2d:%d\"]\n", b*robotsEach+i, i)
		}
		text := fmt.Sprintf("[[player]]\naddress = %q\n[player.robots]\n%s", rig.Of(d).Player(drivers...).Address, &robots)
		if tables != nil {
			text += tables(b)
		}
		texts = append(texts, text)
	}
	d.brokers = rig.Of(t).Mesh(texts...)
	for b := range brokers {
		d.brokers[b].AwaitRobots(brokers * robotsEach)
	}
	return d
}

// client returns a client of a broker. Without a name, it is anonymous.
func (d *campus) client(broker int, name string) *callboard.Client {
	d.Helper()
	c, err := rig.Of(d).Connect(d.Ctx, callboard.Config{Brokers: []string{d.brokers[broker].URL}, Client: name, Anonymous: name == ""})
	d.Must(err)
	d.Cleanup(c.Close)
	return c
}

// push sends a velocity that needs no record in the store.
func (d *campus) push(c *callboard.Client, robot string, speed float64) error {
	_, err := c.Command(d.Ctx, callboard.Command{Robot: robot, Name: "velocity", Args: []any{speed}, Detach: true})
	return err
}

func (d *campus) awaitFree(c *callboard.Client, robot string) {
	d.Helper()
	d.Until(robot+" drives", func() bool { return d.push(c, robot, 0.2) == nil })
}

func (d *campus) standing(c *callboard.Client) (all []protocol.HoldEntry) {
	text, err := c.List(d.Ctx, "brokers")
	d.Must(err)
	var brokers []node.Broker
	d.Must(json.Unmarshal(text, &brokers))
	for _, b := range brokers {
		all = append(all, b.Standing...)
	}
	return all
}

func (d *campus) awaitStill(bases ...*rig.Robot) {
	d.Helper()
	d.Until("the robots stand", func() bool { return !slices.ContainsFunc(bases, func(r *rig.Robot) bool { return !r.IsStopped() }) })
}

// addRobot gives a broker that is down a further server.
func (d *campus) addRobot(broker int, name string) {
	rig.Of(d).Edit(d.brokers[broker].File, "[registry]", fmt.Sprintf("[[player]]\naddress = %q\nrobot = %q\n[registry]", rig.Of(d).Player(&rig.Robot{}).Address, name))
}

// control drives a broker's robots through that broker, as fast as it answers, until the test ends.
func (d *campus) control(broker int) {
	ctx, cancel := context.WithCancel(d.Ctx)
	var running sync.WaitGroup
	d.Cleanup(running.Wait)
	d.Cleanup(cancel)
	c := d.client(broker, "")
	count := len(d.bases[broker])
	running.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			_, _ = c.Command(ctx, callboard.Command{Robot: fmt.Sprint("r", broker*count+i%count), Name: "velocity", Args: []any{0.5}})
		}
	})
}

func TestFleetStaysHeldThroughKills(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const robotsEach = 34
		d := newCampus(t, 3, robotsEach, nil)
		all := slices.Concat(d.bases...)
		motions := func() (count int) {
			for _, base := range all {
				count += len(slices.DeleteFunc(base.Commands(), func(c rig.Command) bool { return c.Speed == 0 }))
			}
			return count
		}
		awaitMotion := func() {
			d.Until("all robots drive", func() bool {
				return !slices.ContainsFunc(all, func(r *rig.Robot) bool { return len(r.Commands()) == 0 || r.IsStopped() })
			})
		}
		for b := range d.brokers {
			d.control(b)
		}
		awaitMotion()
		d.brokers[2].Kill()
		if result, err := d.client(0, "").Hold(d.Ctx, "*"); err == nil || !slices.Equal(result.Unreachable, []string{"b2"}) {
			t.Fatalf("the hold has the unreachable brokers %v: %v", result.Unreachable, err)
		}
		d.awaitStill(all[:2*robotsEach]...)
		before := motions()
		for _, b := range []int{2, 0, 1} {
			d.brokers[b].Kill()
			d.brokers[b].Start()
			d.brokers[b].AwaitRobots(len(all))
			d.WantHeld(d.client(b, ""), fmt.Sprint("r", b*robotsEach))
			d.awaitStill(all...)
		}
		if after := motions(); after != before {
			t.Fatalf("held robots were sent %d motions", after-before)
		}
		_, err := d.client(1, "").Release(d.Ctx, "*")
		d.Must(err)
		awaitMotion()
	})
}

// b0 answers the knock of b1, but cannot dial it at first.
func TestReturningBrokerAsksBeforeAnyMotion(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		d := newCampus(t, 2, 1, nil)
		d.brokers[1].Kill()
		_, _ = d.client(0, "ada").Hold(d.Ctx, "*") // b1 is unreachable
		d.brokers[0].Kill()
		wrongAddress := fmt.Sprintf("id = \"b1\"\naddress = %q\n# address", rig.Of(t).FreeAddress())
		rig.Of(d).Edit(d.brokers[0].File, "id = \"b1\"\naddress", wrongAddress)
		d.brokers[0].Start()
		d.brokers[1].Start()
		c := d.client(1, "")
		d.Order(c, "r1", "stop") // a stop does not wait
		refusal := make(chan error, 1)
		go func() {
			_, err := c.Command(d.Ctx, callboard.Command{Robot: "r1", Name: "velocity", Args: []any{brokertest.Forbidden}, TTL: 60})
			refusal <- err
		}()
		d.brokers[1].AwaitRobots(1)
		d.brokers[0].Kill()
		rig.Of(d).Edit(d.brokers[0].File, wrongAddress, "id = \"b1\"\naddress")
		d.brokers[0].Start()
		if err := <-refusal; err == nil || !strings.Contains(err.Error(), "the robot is held by ada") {
			t.Errorf("the first motion: %v", err)
		}
	})
}

func TestUnreachableNeighbourBlocksNoRobot(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		d := newCampus(t, 2, 1, nil)
		for b, robot := range []string{"r0", "r1"} {
			d.brokers[0].Kill()
			d.brokers[1].Kill()
			d.brokers[b].Start()
			d.Must(d.push(d.client(b, ""), robot, 0.2))
		}
	})
}

func TestOrderHoldsLaterRobotsUntilAllAreReleased(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		d := newCampus(t, 2, 1, nil)
		restartWith := func(robot string, robots int) {
			d.brokers[1].Kill()
			d.addRobot(1, robot)
			d.brokers[1].Start()
			d.brokers[0].AwaitRobots(robots)
		}
		c := d.client(0, "ada")
		if _, err := c.Hold(d.Ctx, "x*"); err == nil || !strings.Contains(err.Error(), "not_found") {
			t.Errorf("a hold without a match: %v", err)
		}
		d.Order(c, "r*", "hold")
		d.Order(c, "r0", "release")
		restartWith("r2", 3)
		d.awaitFree(c, "r0")
		d.WantHeld(c, "r1")
		d.WantHeld(c, "r2")
		d.Order(c, "r1", "release")
		d.Order(c, "r2", "release")
		d.Until("the order ends", func() bool { return d.standing(c) == nil })
		restartWith("r3", 4)
		restartWith("x0", 5)
		d.awaitFree(c, "r3")
		d.awaitFree(c, "x0")
	})
}

func TestReloadAddsARobotUnderAStoredOrder(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		s := &brokertest.Succession{TB: t, Ctx: t.Context()}
		table := func(name string) string {
			return fmt.Sprintf("[[player]]\naddress = %q\nrobot = %q\n", rig.Of(s).Player(&rig.Robot{}).Address, name)
		}
		file := rig.Of(s).Configure("a", table("r0"))
		p := rig.Of(t).Serve(file)
		s.Order(s.Connect(p), "*", "hold")
		p.Stop()
		p.Start()
		rig.Of(s).Edit(file, "[[player]]", table("r1")+"[[player]]")
		p.Reload()
		s.WantHeld(s.Connect(p), "r1")
	})
}

func TestReleaseReachesABrokerThatWasDown(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		d := newCampus(t, 2, 1, nil)
		c := d.client(0, "ada")
		d.Order(c, "*", "hold")
		d.brokers[1].Kill()
		d.Order(c, "*", "release")
		d.brokers[1].Start()
		d.awaitFree(c, "r1")
	})
}

func TestQueuedReleaseEndsNoLaterHold(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		d := newCampus(t, 2, 1, nil)
		d.Order(d.client(1, "early"), "r1", "hold")
		d.brokers[1].Kill()
		ada := d.client(0, "ada")
		d.Until("b1 is unreachable", func() bool { return rig.Of(t).RobotsUp(d.brokers[0].URL) < 2 })
		raw := d.wire(0).hello(wireObject{"client": "queuer"})
		raw.send("command", wireObject{"id": "1", "robot": "r1", "name": "release", "key": "k", "ttl": 600})
		raw.send("list", wireObject{"id": "2", "what": "robots"})
		raw.next("reply")           // so the broker has read the release
		_, _ = ada.Hold(d.Ctx, "*") // b1 is unreachable
		d.brokers[1].Start()
		if reply := fmt.Sprint(raw.next("reply")); !strings.Contains(reply, "held by ada") || !strings.Contains(reply, "ended only the hold by early") {
			t.Errorf("the release has the reply %s", reply)
		}
		d.WantHeld(ada, "r1")
	})
}

func TestResentReleaseEndsNoHold(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		d := newCampus(t, 1, 1, nil)
		ada := d.client(0, "ada")
		welcome := d.wire(0).hello(wireObject{"client": "queuer"}).welcome
		issued := float64(time.Now().UnixMicro()) / 1e6
		d.Order(ada, "*", "hold")
		again := d.wire(0).hello(wireObject{"client": "queuer", "session": welcome["session"]})
		again.send("command", wireObject{"id": "1", "robot": "r0", "name": "release", "key": "k", "ttl": 600, "issued": issued})
		if reply := fmt.Sprint(again.next("reply")); !strings.Contains(reply, "issued before a reconnect") {
			t.Errorf("the release has the reply %s", reply)
		}
		d.WantHeld(ada, "r0")
	})
}

func (d *campus) wire(broker int) *deployment {
	wire := newDeployment(d.TB.(*testing.T), "", "link")
	wire.address = strings.TrimPrefix(d.brokers[broker].URL, "http://")
	return wire
}

func TestLockout(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		d := newCampus(t, 2, 1, nil)
		ada := d.client(0, "ada")
		bob := d.client(1, "bob")
		if result, err := ada.LockOut(d.Ctx, "r*", "new wheels"); err != nil || result.Warnings != nil {
			t.Fatalf("the lock-out warns of %v: %v", result.Warnings, err)
		}
		d.Order(bob, "r1", "hold")
		d.brokers[1].Kill()
		d.brokers[1].Start()
		d.brokers[0].AwaitRobots(2)
		d.brokers[1].AwaitRobots(2)
		if refusal := d.WantHeld(ada, "r1"); !strings.Contains(refusal, "the robot is held by ada (for ") || !strings.Contains(refusal, `"new wheels") and bob (for `) {
			t.Errorf("the refusal is %s", refusal)
		}
		if _, err := bob.Take(d.Ctx, "r1"); err == nil || !strings.Contains(err.Error(), "new wheels") {
			t.Errorf("take: %v", err)
		}
		if _, err := bob.Release(d.Ctx, "*"); err == nil || !strings.Contains(err.Error(), "still held by ada") {
			t.Errorf("a release of another pattern: %v", err)
		}
		if result, err := bob.Release(d.Ctx, "r0"); err != nil || len(result.Released) != 1 || result.Released[0].Reason != "new wheels" {
			t.Errorf("a release by name has ended %+v: %v", result.Released, err)
		}
		d.awaitFree(bob, "r0")
		d.WantHeld(bob, "r1")
		if result, err := bob.Release(d.Ctx, "r*"); err != nil || len(result.Ended) != 1 {
			t.Errorf("a release of the same pattern has ended %+v: %v", result.Ended, err)
		}
		d.awaitFree(bob, "r1")
	})
}

// newStoredCampus has brokers whose store is NATS, each with a subscriber whose notifications wait for that.
func newStoredCampus(t testing.TB, robotsEach int, lease float64) *campus {
	nats := natstest.For(t, 1)
	d := newCampus(t, 2, robotsEach, func(int) string { return fmt.Sprintf("[store]\nlease = %v\n%s", lease, nats.TOML()) })
	d.NATS = nats
	t.Cleanup(func() { _ = nats[0].Thaw() })
	for b := range d.brokers {
		c, err := rig.Of(t).Connect(d.Ctx, callboard.Config{Brokers: []string{d.brokers[b].URL}, Client: fmt.Sprint("watcher", b), Handle: func(callboard.Event) {}})
		d.Must(err)
		t.Cleanup(c.Close)
		_, err = c.Subscribe(d.Ctx, callboard.Subscription{ID: "all", Condition: "position.x == 0"})
		d.Must(err)
	}
	return d
}

// stall freezes NATS, and waits until a change of each broker waits for it.
func (d *campus) stall() {
	var clients []*callboard.Client
	for b := range d.brokers {
		clients = append(clients, d.client(b, fmt.Sprint("staller", b)))
	}
	d.Must(d.NATS[0].Freeze())
	for b, c := range clients {
		robot := fmt.Sprint("r", b*len(d.bases[b]))
		if _, err := c.Command(d.Ctx, callboard.Command{Robot: robot, Name: "velocity", Args: []any{0.1, 0, 0, 60}, TTL: 0.3}); err == nil {
			d.Fatal("a motion that must be stored first has started")
		}
	}
}

func (d *campus) pushAll(c *callboard.Client) {
	for i := range slices.Concat(d.bases...) {
		d.Must(d.push(c, fmt.Sprint("r", i), 0.5))
	}
}

func TestNoStopWaitsForTheStore(t *testing.T) {
	for _, command := range []callboard.Command{{Robot: "*", Name: "hold"}, {Robot: "*", Name: "stop"}, {Robot: "r1", Name: "stop", TTL: 30}} {
		t.Run(command.Name+" "+command.Robot, func(t *testing.T) {
			t.Parallel()
			d := newStoredCampus(t, 1, 120)
			d.pushAll(d.client(0, ""))
			d.stall()
			_, err := d.client(0, "").Command(d.Ctx, command)
			d.Must(err)
			d.awaitStill(d.bases[1]...)
		})
	}
}

func TestSteppingDownStopsTheRobots(t *testing.T) {
	brokertest.EachSuccession(t, "store", func(s *brokertest.Succession) {
		s.Drive(s.Connect(s.Active), 0.5)
		s.NATS[0].Kill()
		s.AwaitSpeed(0)
	})
}

// BenchmarkHoldAll measures the time from dialing a broker to the last stop of 100 robots on two.
func BenchmarkHoldAll(b *testing.B) {
	for _, store := range []string{"working", "stalled"} {
		b.Run(store, func(b *testing.B) {
			d := newStoredCampus(b, 50, 120)
			all := slices.Concat(d.bases...)
			c := d.client(0, "")
			var total time.Duration
			for b.Loop() {
				d.pushAll(c)
				if store == "stalled" {
					d.stall()
				}
				began := time.Now()
				d.Order(d.client(0, ""), "*", "hold")
				d.awaitStill(all...)
				var slowest time.Duration
				for _, base := range all {
					commands := base.Commands()
					first := slices.IndexFunc(commands, func(c rig.Command) bool { return c.At.After(began) })
					slowest = max(slowest, commands[first].At.Sub(began))
				}
				total += slowest
				d.Must(d.NATS[0].Thaw())
				d.Order(c, "*", "release")
			}
			b.ReportMetric(total.Seconds()*1000/float64(b.N), "ms/last-stop")
		})
	}
}

func TestSwapReleasesNoRobotOfAnOrder(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		d := newCampus(t, 1, 2, nil)
		c := d.client(0, "ada")
		d.Order(c, "*", "hold")
		d.Order(c, "r0", "release")
		d.brokers[0].Kill()
		rig.Of(d).Edit(d.brokers[0].File, "r0 = [\"position2d:0\"]\nr1 =", "r1 = [\"position2d:0\"]\nr0 =")
		d.brokers[0].Start()
		d.brokers[0].AwaitRobots(2)
		d.WantHeld(c, "r0")
		d.Order(c, "r1", "release")
		d.WantHeld(c, "r0")
	})
}
