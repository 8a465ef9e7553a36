package ros

import (
	"encoding/binary"
	"math"
	"strings"
	"testing"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/node"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

var (
	liftTopic = player.Addr{Interf: player.InterfaceTopic, Index: 0}
	loadTopic = player.Addr{Interf: player.InterfaceTopic, Index: 1}
)

// cart is a puppet with two ROS topics.
type cart struct{ *brokertest.Puppets }

func (c cart) Devices() []server.DeviceInfo {
	return append(c.Puppets.Devices(), server.DeviceInfo{Interf: player.InterfaceTopic, Index: 0}, server.DeviceInfo{Interf: player.InterfaceTopic, Index: 1})
}

func (c cart) Attach(pub server.Publisher) {
	c.Pub = pub
	for addr, name := range map[player.Addr]string{liftTopic: "/cart/lift", loadTopic: "/cart/load"} {
		topic := &player.Topic{Name: name, Namespace: "/cart", Type: "std_msgs/Float64", Encoding: "ros1", Definition: "float64 data"}
		server.Annotate(pub, addr, player.Annotation{Topic: topic})
	}
}

func (c cart) send(topic player.Addr, value float64) {
	c.Pub.Publish(topic, iface.DataTopicMessage, c.Clock(), &iface.TopicData{Data: binary.LittleEndian.AppendUint64(nil, math.Float64bits(value))})
}

func newCart(t *testing.T) cart {
	listener, err := rig.Of(t).Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	c := cart{&brokertest.Puppets{Player: config.Player{Address: listener.Addr().String(), Robots: map[string][]string{"cart": {"*"}}}}}
	s, err := server.New(server.Config{Listener: listener, Drivers: []server.Driver{c}, Clock: c.Clock})
	if err != nil {
		t.Fatal(err)
	}
	rig.Of(t).Go(s.Run)
	return c
}

func TestATopicIsOpenWhileASubscriptionAtAnotherBrokerNamesIt(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		robot := newCart(t)
		brokers, _ := brokertest.Spread(t, "one", robot.Puppets, brokertest.NewPuppets(t, "far"))
		if robot.Pub.Opened(liftTopic) {
			t.Fatal("the topic is open although nothing names it")
		}
		c := brokertest.Attach(t, brokers[1])
		everything := brokertest.Attach(t, brokers[1])
		brokertest.Subscribe(t, everything, protocol.Subscription{ID: "all", Condition: "true"})
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "high", Condition: `topic("lift").data > 1`})
		brokertest.Until(t, "the topic is open", func() bool { return robot.Pub.Opened(liftTopic) })
		robot.send(liftTopic, 0.5)
		robot.send(liftTopic, 1.5)
		if got := string(brokertest.Notification(t, c, 1).Raw); !strings.Contains(got, `"topic":"/cart/lift"`) || !strings.Contains(got, `"message":{"data":1.5}`) {
			t.Errorf("got %s", got)
		}
		robot.Move(0, robot.Clock(), 1, 1)
		if got := brokertest.Notification(t, everything, 1); got.Interface != "position2d" {
			t.Errorf("a condition without topics got %s", got.Raw)
		}
		if robot.Pub.Opened(loadTopic) || len(brokertest.APIList[node.Robot](t, brokers[0].URL(), "robots")[0].Devices) != 2 {
			t.Error("the other topic is open, or a topic is listed as a device")
		}
		if err := c.Unsubscribe(t.Context(), "high"); err != nil {
			t.Fatal(err)
		}
		brokertest.Until(t, "the topic is closed", func() bool { return !robot.Pub.Opened(liftTopic) })

		// The message from before the topic was closed is no longer the latest.
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "both", Condition: `topic("load").data > 0`, Select: map[string]string{"lift": `topic("lift").data`}})
		brokertest.Until(t, "both topics are open", func() bool { return robot.Pub.Opened(liftTopic) && robot.Pub.Opened(loadTopic) })
		robot.send(loadTopic, 7)
		if got := string(brokertest.Notification(t, c, 1).Raw); !strings.Contains(got, `"lift":null`) {
			t.Errorf("got %s", got)
		}
	})
}

func TestARuleOnATopic(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		robot := newCart(t)
		c := brokertest.PatientConfig(t, "b", robot.Player)
		c.Rules = []config.Rule{{Name: "raised", When: `topic("lift").data > 1`, Expect: "never", Timeouts: map[string]float64{"lift": 1}}}
		c.Complete()
		b, err := rig.Of(t).NewBridge(bridge.Config{Config: c})
		if err != nil {
			t.Fatal(err)
		}
		rig.Of(t).Go(b.Run)
		await := func(state string, meanwhile func()) {
			brokertest.Until(t, "the rule is "+state, func() bool {
				meanwhile()
				robots := brokertest.APIList[node.Robot](t, b.URL(), "robots")
				return len(robots) == 1 && len(robots[0].Rules) == 1 && robots[0].Rules[0].State+" "+robots[0].Rules[0].Cause == state
			})
		}
		await(`blind no reading of topic("/cart/lift")`, func() {})
		await("active ", func() { robot.send(liftTopic, 2) })
		await("clear ", func() { robot.send(liftTopic, 0) })
		await(`blind topic("/cart/lift") is silent`, func() {})
	})
}
