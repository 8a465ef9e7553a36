package ros

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

const advertiseChatter = `{"op":"advertise","topic":"/chatter","type":"std_msgs/String"}`

func TestRosbridgeClientTopics(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.BareBroker(t, nil)
		talker, early, late := brokertest.Speak(t, b, "/rosbridge", nil), brokertest.Speak(t, b, "/rosbridge", nil), brokertest.Speak(t, b, "/rosbridge", nil)
		early.Say(`{"op":"subscribe","topic":"chatter","type":"std_msgs/msg/String"}`)
		early.Settled()
		talker.Say(advertiseChatter)
		talker.Chat("one")
		talker.Chat("two")
		early.Next(`{"op":"publish","topic":"chatter","msg":{"data":"one"}}`)
		early.Next(`"two"`)

		late.Say(`{"op":"call_service","service":"/rosapi/topics"}`)
		late.Next(`"/chatter"`)
		late.Say(`{"op":"call_service","service":"/rosapi/topic_type","args":{"topic":"/chatter"}}`)
		late.Next(`std_msgs/String`)
		late.Say(`{"op":"subscribe","topic":"/chatter","compression":"cbor-raw"}`)
		late.Settled() // the topic is not latched
		early.Say(`{"op":"unsubscribe","topic":"chatter"}`)
		early.Settled()
		talker.Chat("three")
		late.Next("\x05\x00\x00\x00three")
		early.Settled()

		talker.Say(`{"op":"unadvertise","topic":"/chatter"}`)
		talker.Settled()
		early.Say(`{"op":"advertise","topic":"/chatter","type":"std_msgs/Bool","latch":true}`)
		early.Say(`{"op":"publish","topic":"/chatter","msg":{"data":true}}`)
		early.Settled()
		late.Next("is std_msgs/Bool, not std_msgs/String")
		talker.Say(`{"op":"subscribe","topic":"/chatter"}`)
		talker.Next(`{"data":true}`)
	})
}

func TestRosbridgeClientTopicErrors(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.BareBroker(t, nil)
		p, other := brokertest.Speak(t, b, "/rosbridge", nil), brokertest.Speak(t, b, "/rosbridge", nil)
		p.Say(`{"op":"set_level","level":"warning"}`)
		p.Chat("too early")
		p.Next("advertise it first")
		p.Say(advertiseChatter)
		p.Chat("alone")
		p.Next("has no subscriber")
		p.Chat("alone again")
		p.Settled()
		p.Chat(strings.Repeat("x", 64<<10))
		p.Next("expected at most 65536")
		p.Say(`{"op":"publish","topic":"/chatter","msg":{"date":"x"}}`)
		p.Next("date: unknown field")
		for text, want := range map[string]string{
			`{"op":"advertise","topic":"chatter","type":"std_msgs/Bool"}`:                        "is std_msgs/String",
			`{"op":"subscribe","topic":"/chatter","type":"std_msgs/Bool"}`:                       "is std_msgs/String",
			`{"op":"subscribe","topic":"/chatter","type":"std_msgs/String","condition":"false"}`: "has no readings",
		} {
			other.Say(text)
			other.Next(want)
		}
		// A command for a robot that is missing must not look delivered.
		for _, topic := range []string{"/cmd_vel", "/r9/cmd_vel", "/r9/goal_pose", "/r9/move_base/cancel", "/initialpose", "/r9/odom", "/clock", "/map", "/tf", "/callboard/condition/x"} {
			p.Say(fmt.Sprintf(`{"op":"advertise","topic":%q,"type":"tf2_msgs/TFMessage"}`, topic))
			p.Say(fmt.Sprintf(`{"op":"publish","topic":%q,"msg":{}}`, topic))
			p.HearsText(topic, "publishing is not supported")
		}
	})
}

func TestRosbridgeClientTopicRights(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.BareBroker(t, func(c *config.Config) {
			c.Tokens = []config.Token{
				{Name: "all", Secret: "all", May: []string{"subscribe", "publish"}},
				{Name: "driver", Secret: "driver", May: []string{"command"}},
				{Name: "guest", Secret: "guest", Robots: []string{"r0"}, May: []string{"subscribe", "publish"}},
			}
		})
		talker := brokertest.Speak(t, b, "/rosbridge?token=all", nil)
		talker.Say(advertiseChatter)
		talker.Say(`{"op":"subscribe","topic":"/chatter"}`)
		talker.Settled()
		for _, token := range []string{"driver", "guest"} {
			p := brokertest.Speak(t, b, "/rosbridge?token="+token, nil)
			p.Say(`{"op":"subscribe","topic":"/chatter","type":"std_msgs/String"}`)
			p.Say(advertiseChatter)
			p.Chat("forged")
			p.Next("may publish for all robots")
			talker.Chat("secret")
			talker.Next("secret")
			p.Next("may subscribe to all robots")
			p.Say(`{"op":"call_service","service":"/rosapi/topics"}`)
			if m := p.HearsText(`"op"`); m["op"] != "service_response" || strings.Contains(fmt.Sprint(m), "chatter") {
				t.Errorf("%s got %v", token, m)
			}
		}
	})
}
