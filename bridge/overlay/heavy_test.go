package overlay

import (
	"fmt"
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

	longestStep time.Duration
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

func (c *crowdedSite) noteStep(outputs []api.Output, took time.Duration) {
	c.longestStep = max(c.longestStep, took)
	for _, output := range outputs {
		switch output := output.(type) {
		case *api.Notify:
			c.received[output.Source] = output.Seq
			for _, name := range output.Subscriptions {
				c.believed[robotState{output.Reading.Robot, name.ID}] = *name.State
			}
		case *api.Send:
			switch message := output.Message.(type) {
			case *protocol.Welcome:
				c.session = message.Session
			case *protocol.Gap:
				c.received[message.Source] = *message.To
				c.gaps++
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

// BenchmarkManyStates has a client with 10,000 change subscriptions for 100 robots. An operation of
// "reading" changes ten states of each robot. The other parts report their longest step.
func BenchmarkManyStates(bench *testing.B) {
	for _, edge := range []api.BrokerID{"b00", "b01"} {
		var c *crowdedSite
		measure := func(name string, run func()) {
			bench.Run(string(edge)+"/"+name, func(bench *testing.B) {
				if c == nil {
					c = newCrowdedSite(bench, edge, 100, 10_000)
					c.change(c.subscriptions, false)
					c.catchUp()
				}
				c.longestStep = 0
				for bench.Loop() {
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
			c.attach(map[api.BrokerID]api.BrokerID{"b00": "b02", "b01": "b02", "b02": edge}[c.edge])
			c.catchUp()
		})
	}
}
