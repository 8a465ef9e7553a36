package bridge_test

import (
	"encoding/binary"
	"math"
	"strings"
	"testing"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/internal/rig"
	"callboard/bridge/node"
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
type cart struct{ *puppets }

func (c cart) Devices() []server.DeviceInfo {
	return append(c.puppets.Devices(), server.DeviceInfo{Interf: player.InterfaceTopic, Index: 0}, server.DeviceInfo{Interf: player.InterfaceTopic, Index: 1})
}

func (c cart) Attach(pub server.Publisher) {
	c.pub = pub
	for addr, name := range map[player.Addr]string{liftTopic: "/cart/lift", loadTopic: "/cart/load"} {
		topic := &player.Topic{Name: name, Namespace: "/cart", Type: "std_msgs/Float64", Encoding: "ros1", Definition: "float64 data"}
		server.Annotate(pub, addr, player.Annotation{Topic: topic})
	}
}

func (c cart) send(topic player.Addr, value float64) {
	c.pub.Publish(topic, iface.DataTopicMessage, c.clock(), &iface.TopicData{Data: binary.LittleEndian.AppendUint64(nil, math.Float64bits(value))})
}

func newCart(t *testing.T) cart {
	listener, err := rig.Of(t).Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	c := cart{&puppets{player: config.Player{Address: listener.Addr().String(), Robots: map[string][]string{"cart": {"*"}}}}}
	s, err := server.New(server.Config{Listener: listener, Drivers: []server.Driver{c}, Clock: c.clock})
	if err != nil {
		t.Fatal(err)
	}
	rig.Of(t).Go(s.Run)
	return c
}

func TestATopicIsOpenWhileASubscriptionAtAnotherBrokerNamesIt(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		robot := newCart(t)
		brokers, _ := spread(t, "one", robot.puppets, newPuppets(t, "far"))
		if robot.pub.Opened(liftTopic) {
			t.Fatal("the topic is open although nothing names it")
		}
		c := attach(t, brokers[1])
		everything := attach(t, brokers[1])
		subscribe(t, everything, protocol.Subscription{ID: "all", Condition: "true"})
		subscribe(t, c, protocol.Subscription{ID: "high", Condition: `topic("lift").data > 1`})
		until(t, "the topic is open", func() bool { return robot.pub.Opened(liftTopic) })
		robot.send(liftTopic, 0.5)
		robot.send(liftTopic, 1.5)
		if got := string(notification(t, c, 1).Raw); !strings.Contains(got, `"topic":"/cart/lift"`) || !strings.Contains(got, `"message":{"data":1.5}`) {
			t.Errorf("got %s", got)
		}
		robot.move(0, robot.clock(), 1, 1)
		if got := notification(t, everything, 1); got.Interface != "position2d" {
			t.Errorf("a condition without topics got %s", got.Raw)
		}
		if robot.pub.Opened(loadTopic) || len(apiList[node.Robot](t, brokers[0].URL(), "robots")[0].Devices) != 2 {
			t.Error("the other topic is open, or a topic is listed as a device")
		}
		if err := c.Unsubscribe(t.Context(), "high"); err != nil {
			t.Fatal(err)
		}
		until(t, "the topic is closed", func() bool { return !robot.pub.Opened(liftTopic) })

		// The message from before the topic was closed is no longer the latest.
		subscribe(t, c, protocol.Subscription{ID: "both", Condition: `topic("load").data > 0`, Select: map[string]string{"lift": `topic("lift").data`}})
		until(t, "both topics are open", func() bool { return robot.pub.Opened(liftTopic) && robot.pub.Opened(loadTopic) })
		robot.send(loadTopic, 7)
		if got := string(notification(t, c, 1).Raw); !strings.Contains(got, `"lift":null`) {
			t.Errorf("got %s", got)
		}
	})
}

func TestARuleOnATopic(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		robot := newCart(t)
		c := patientConfig(t, "b", robot.player)
		c.Rules = []config.Rule{{Name: "raised", When: `topic("lift").data > 1`, Expect: "never", Timeouts: map[string]float64{"lift": 1}}}
		c.Complete()
		b, err := rig.Of(t).NewBridge(bridge.Config{Config: c})
		if err != nil {
			t.Fatal(err)
		}
		rig.Of(t).Go(b.Run)
		await := func(state string, meanwhile func()) {
			until(t, "the rule is "+state, func() bool {
				meanwhile()
				robots := apiList[node.Robot](t, b.URL(), "robots")
				return len(robots) == 1 && len(robots[0].Rules) == 1 && robots[0].Rules[0].State+" "+robots[0].Rules[0].Cause == state
			})
		}
		await(`blind no reading of topic("/cart/lift")`, func() {})
		await("active ", func() { robot.send(liftTopic, 2) })
		await("clear ", func() { robot.send(liftTopic, 0) })
		await(`blind topic("/cart/lift") is silent`, func() {})
	})
}
