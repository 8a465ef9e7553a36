package overlay

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// crowdedSite is a network in which one client has many change subscriptions for all robots of
// b00. The client reports no belief, and acknowledges only when it is asked to read.
type crowdedSite struct {
	*mesh
	robots        int
	subscriptions []string
	edge          api.BrokerID
	conn          api.Conn

	session  string
	received map[string]uint64 // by source: the last number
	believed map[robotState]bool
	truth    map[robotState]bool
	gaps     int
	closes   int
	refusals []protocol.Error

	longestStep  time.Duration
	compared     int // states, in all steps
	mostCompared int // in one step
}

type robotState struct{ robot, id string }

func newCrowdedSite(tb testing.TB, edge api.BrokerID, robots, subscriptions int) *crowdedSite {
	c := &crowdedSite{
		mesh:     newMesh(tb, 3, api.ModeEvery),
		robots:   robots,
		received: map[string]uint64{},
		believed: map[robotState]bool{},
		truth:    map[robotState]bool{},
	}
	c.observe = c.noteStep
	for robot := range robots {
		c.step("b00", &api.Advertise{Robot: fmt.Sprint("r", robot)})
		c.step("b00", &api.RobotState{Robot: fmt.Sprint("r", robot), State: protocol.RobotUp, Since: 1})
	}
	c.period()
	c.attach(edge)
	for i := range subscriptions {
		c.subscriptions = append(c.subscriptions, fmt.Sprint("s", i))
		c.step(edge, &api.Subscribe{Conn: c.conn, Subscription: changeSubscription(c.subscriptions[i])})
		c.settle()
	}
	c.period()
	return c
}

func changeSubscription(id string) *api.Subscription {
	return &api.Subscription{Subscription: protocol.Subscription{ID: id, Condition: "laser.min < 1", Trigger: protocol.TriggerChange}}
}

// attach connects the client to a broker, where it resumes its session.
func (c *crowdedSite) attach(edge api.BrokerID) {
	c.edge = edge
	c.conn++
	hello := &api.Hello{Conn: c.conn, Client: "heavy", Session: c.session, Num: c.received}
	for _, id := range c.subscriptions {
		hello.Subscriptions = append(hello.Subscriptions, changeSubscription(id))
	}
	c.step(edge, hello)
	c.settle()
}

func (c *crowdedSite) noteStep(outputs []api.Output, took time.Duration, compared int) {
	c.compared += compared
	c.mostCompared = max(c.mostCompared, compared)
	c.longestStep = max(c.longestStep, took)
	for _, output := range outputs {
		switch output := output.(type) {
		case *api.Notify:
			c.received[output.Source] = output.Seq
			for _, name := range output.Subscriptions {
				c.believed[robotState{output.Reading.Robot, name.ID}] = *name.State
			}
		case *api.Close:
			c.closes++
		case *api.Send:
			switch message := output.Message.(type) {
			case *protocol.Welcome:
				c.session = message.Session
			case *protocol.Gap:
				c.received[message.Source] = *message.To
				c.gaps++
			case *protocol.Error:
				if message.Code != protocol.Conflict { // a hello has replaced the connection
					c.refusals = append(c.refusals, *message)
				}
			}
		}
	}
}

// change gives some states of every robot a value, with one reading each.
func (c *crowdedSite) change(ids []string, value bool) {
	for robot := range c.robots {
		reading := &api.Reading{Robot: fmt.Sprint("r", robot), Interface: "laser", JSON: make([]byte, 1500)}
		var names []protocol.Matched
		for _, id := range ids {
			names = append(names, protocol.Matched{ID: id, State: &value})
			c.truth[robotState{reading.Robot, id}] = value
		}
		for _, e := range c.brokers["b00"].source.entries {
			c.step("b00", &api.Matched{Reading: reading, Hits: []api.Hit{{Handle: e.handle, Set: e.set, Names: names}}})
		}
		c.settle()
	}
}

// read acknowledges what has arrived and follows the edge's deadline, until nothing more comes.
func (c *crowdedSite) read() {
	acknowledged := map[string]uint64{}
	for isBusy := true; isBusy; c.settle() {
		isBusy = false
		for source, num := range c.received {
			if acknowledged[source] != num {
				acknowledged[source] = num
				c.step(c.edge, &api.Ack{Conn: c.conn, Source: source, Num: num})
				isBusy = true
			}
		}
		if edge := c.brokers[c.edge]; edge.Deadline() < edge.period {
			c.now = edge.Deadline()
			for _, id := range c.mesh.ids {
				c.step(id, &api.Tick{})
			}
			isBusy = true
		}
	}
}

// catchUp reads for as long as a client may need to be right again.
func (c *crowdedSite) catchUp() {
	for range 6 {
		c.read()
		c.period()
	}
	c.read()
}

// overflow changes all states more often than the inbox holds, while the client does not read.
func (c *crowdedSite) overflow() {
	limit := c.brokers[c.edge].cfg.Inbox.Count
	c.change(c.subscriptions, true)
	for round := range limit/c.robots + 1 {
		c.change(c.subscriptions[:1], round%2 == 0)
	}
}

func (c *crowdedSite) wrongStates() (count int) {
	for state, value := range c.truth {
		if believed, known := c.believed[state]; !known || believed != value {
			count++
		}
	}
	return count
}

// settledSite returns a site whose client has all its states, and no comparisons counted.
func settledSite(tb testing.TB, edge api.BrokerID, robots, subscriptions int) *crowdedSite {
	c := newCrowdedSite(tb, edge, robots, subscriptions)
	c.change(c.subscriptions, false)
	c.catchUp()
	c.compared = 0
	c.mostCompared = 0
	return c
}

func TestReadingComparesOnlyItsStates(t *testing.T) {
	const robots, changed = 10, 3
	for _, edge := range []api.BrokerID{"b00", "b01"} {
		for _, subscriptions := range []int{50, 500} {
			c := settledSite(t, edge, robots, subscriptions)
			c.change(c.subscriptions[:changed], true)
			c.catchUp()
			if c.compared != robots*changed || c.wrongStates() > 0 {
				t.Errorf("at %s with %d subscriptions: %d comparisons and %d wrong states; expected %d and 0", edge, subscriptions, c.compared, c.wrongStates(), robots*changed)
			}
		}
	}
}

// No step compares much more than its allowance, and all steps together compare each state only a few times.
func TestManyStatesAreComparedInPortions(t *testing.T) {
	const robots, subscriptions, allowance = 40, 200, 300
	for name, fault := range map[string]func(c *crowdedSite){
		"gap":       (*crowdedSite).overflow,
		"reconnect": func(c *crowdedSite) { c.attach(c.edge) },
		"move": func(c *crowdedSite) {
			c.change(c.subscriptions, true)
			c.attach("b02")
		},
	} {
		for _, edge := range []api.BrokerID{"b00", "b01"} {
			t.Run(name+" at "+string(edge), func(t *testing.T) {
				c := settledSite(t, edge, robots, subscriptions)
				for _, b := range c.brokers {
					b.cfg.Comparisons = allowance
					b.cfg.Inbox.Count = 2 * robots
					b.edge.windowCount = 10
					for _, conn := range b.edge.conns {
						conn.window = 10
					}
				}
				c.period()
				fault(c)
				c.catchUp()
				if wrong := c.wrongStates(); wrong > 0 || name == "gap" && c.gaps == 0 {
					t.Errorf("%d wrong states after %d gaps", wrong, c.gaps)
				}
				if limit := allowance + 2*subscriptions; c.mostCompared > limit {
					t.Errorf("one step made %d comparisons; expected up to %d", c.mostCompared, limit)
				}
				if limit := 10 * robots * subscriptions; c.compared > limit {
					t.Errorf("%d comparisons; expected up to %d", c.compared, limit)
				}
			})
		}
	}
}

func TestLightClientIsCorrectedBeforeAHeavyOneIsDone(t *testing.T) {
	c := settledSite(t, "b00", 40, 200)
	edge := c.brokers["b00"].edge
	edge.cfg.Comparisons = 300
	c.period()
	c.attach("b00")
	c.observe = nil
	c.step("b00", &api.Hello{Conn: 100, Client: "light", Subscriptions: []*api.Subscription{changeSubscription("a")}})
	heavy := edge.conns[c.conn].session
	light := edge.conns[100].session
	hit := api.Hit{Handle: light.local.handle, Set: light.epoch.Revision, Names: []protocol.Matched{{ID: "a", State: new(true)}}}
	c.step("b00", &api.Matched{Reading: &api.Reading{Robot: "r0", Interface: "laser"}, Hits: []api.Hit{hit}})
	if light.work.Done() {
		t.Fatal("the light client has nothing to wait for")
	}
	for range 2 {
		c.now = c.brokers["b00"].Deadline()
		c.step("b00", &api.Tick{})
	}
	if !light.work.Done() || heavy.work.Done() {
		t.Errorf("after two intervals, the light client is done: %v, and the heavy one: %v", light.work.Done(), heavy.work.Done())
	}
}

func TestStatesAreLimited(t *testing.T) {
	const robots, fitting = 1000, 300
	for _, edge := range []api.BrokerID{"b00", "b01"} {
		c := newCrowdedSite(t, edge, robots, fitting)
		expect := func(what string, in api.Input, isRefused bool) {
			t.Helper()
			c.step(c.edge, in)
			c.settle()
			wasRefused := len(c.refusals) == 1 && c.refusals[0].Code == protocol.Overloaded && strings.Contains(c.refusals[0].Message, "300000 states")
			if wasRefused != isRefused || !isRefused && len(c.refusals) > 0 {
				t.Errorf("at %s, %s: errors %v; expected a refusal: %v", edge, what, c.refusals, isRefused)
			}
			c.refusals = nil
		}
		forRobots := func(id string, robots ...string) *api.Subscription {
			subscription := changeSubscription(id)
			subscription.Robots = robots
			return subscription
		}
		rising := changeSubscription("rising")
		rising.Trigger = protocol.TriggerRising
		expect("a rising alarm at the limit", &api.Subscribe{Conn: c.conn, Subscription: rising}, false)
		expect("one more state", &api.Subscribe{Conn: c.conn, Subscription: forRobots("a", "r1")}, true)
		expect("an update to change", &api.Update{Conn: c.conn, Subscription: changeSubscription("rising")}, true)
		expect("an update to 10 robots", &api.Update{Conn: c.conn, Subscription: forRobots("s0", "r?")}, false)
		expect("990 more states", &api.Subscribe{Conn: c.conn, Subscription: forRobots("a", "r??", "r???")}, false)
		expect("one more state again", &api.Subscribe{Conn: c.conn, Subscription: forRobots("b", "r1")}, true)
		expect("an unsubscribe", &api.Unsubscribe{Conn: c.conn, ID: "s1"}, false)
		expect("its replacement", &api.Subscribe{Conn: c.conn, Subscription: changeSubscription("b")}, false)
	}
}

// The last roster of a failed pool member still names the robots that the others have taken over.
func TestRobotInTwoRostersCountsOnce(t *testing.T) {
	const robots, subscriptions = 1000, 200
	c := newCrowdedSite(t, "b00", robots, subscriptions)
	failed := c.brokers["b00"].edge.roster("b02")
	for robot := range robots {
		failed.put(&api.Availability{Robot: fmt.Sprint("r", robot), Up: true})
	}
	c.step("b00", &api.RobotState{Robot: "r0", State: protocol.RobotAway, Since: 2})
	c.step("b00", &api.Subscribe{Conn: c.conn, Subscription: changeSubscription("more")})
	c.attach("b00")
	if len(c.refusals) > 0 {
		t.Errorf("a client with 201,000 states got %d errors, first %v", len(c.refusals), c.refusals[0])
	}
}

func TestFleetThatGrowsEndsTheExcessStates(t *testing.T) {
	const subscriptions, robots = 3100, 100
	for _, edge := range []api.BrokerID{"b00", "b01"} {
		c := newCrowdedSite(t, edge, 1, subscriptions)
		for robot := 1; robot < robots; robot++ {
			c.step("b00", &api.Advertise{Robot: fmt.Sprint("r", robot)})
			c.step("b00", &api.RobotState{Robot: fmt.Sprint("r", robot), State: protocol.RobotUp, Since: 1})
		}
		c.period()
		if len(c.refusals) != 1 || c.refusals[0].ID != "" || c.closes != 1 {
			t.Fatalf("at %s: errors %v; expected one that closes the connection", edge, c.refusals)
		}
		c.refusals = nil
		changed := changeSubscription("s0")
		changed.Condition = "laser.min < 2"
		c.step(edge, &api.Update{Conn: c.conn, Subscription: changed})
		if len(c.refusals) > 0 {
			t.Errorf("at %s, an update that adds no states got %v", edge, c.refusals)
		}
		c.attach(edge)
		c.period()
		conn := c.brokers[edge].edge.conns[c.conn]
		if conn == nil || conn.session.changes != 3000 || len(c.refusals) != 100 || c.refusals[0].ID != "s3000" {
			t.Errorf("at %s: the hello got %d errors; expected a connection without the last 100 subscriptions", edge, len(c.refusals))
		}
	}
}

func TestFewNewRobotsOfALargeFleetAreCounted(t *testing.T) {
	const robots, subscriptions, added = 1000, 5000, 76 // 380,000 states
	c := newCrowdedSite(t, "b00", robots, 0)
	for i := range subscriptions {
		subscription := changeSubscription(fmt.Sprint("s", i))
		subscription.Robots = []string{"new*"}
		c.step("b00", &api.Subscribe{Conn: c.conn, Subscription: subscription})
		c.settle()
	}
	for robot := range added {
		c.step("b00", &api.Advertise{Robot: fmt.Sprint("new", robot)})
		c.step("b00", &api.RobotState{Robot: fmt.Sprint("new", robot), State: protocol.RobotUp, Since: 1})
		c.period()
	}
	if c.closes == 0 {
		t.Error("a client over a quarter past the limit was not closed")
	}
}

// BenchmarkManyStates has a client at the limit of states, with 3,000 change subscriptions for 100 robots. An operation of
// "reading" changes ten states of each robot. The other parts report their longest step.
func BenchmarkManyStates(bench *testing.B) {
	for _, edge := range []api.BrokerID{"b00", "b01"} {
		site := sync.OnceValue(func() *crowdedSite { return settledSite(bench, edge, 100, 3000) })
		var c *crowdedSite
		measure := func(name string, run func()) {
			bench.Run(string(edge)+"/"+name, func(bench *testing.B) {
				c = site()
				c.longestStep = 0
				bench.ResetTimer()
				for range bench.N {
					run()
				}
				bench.ReportMetric(c.longestStep.Seconds()*1000, "ms/longest-step")
			})
		}
		value := false
		measure("reading", func() {
			value = !value
			c.change(c.subscriptions[:10], value)
			c.now += api.Instant(api.Second / 10)
			c.read()
		})
		measure("gap", func() {
			c.overflow()
			c.catchUp()
		})
		measure("move", func() {
			if c.edge == edge {
				c.attach("b02")
			} else {
				c.attach(edge)
			}
			c.catchUp()
		})
		measure("outage", func() {
			for _, state := range []string{protocol.RobotAway, protocol.RobotUp} {
				for robot := range c.robots {
					c.step("b00", &api.RobotState{Robot: fmt.Sprint("r", robot), State: state, Since: c.now})
				}
				c.catchUp()
			}
			c.change(c.subscriptions, true)
			c.catchUp()
		})
	}
}
