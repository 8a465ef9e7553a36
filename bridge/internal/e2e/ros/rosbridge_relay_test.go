package bridge_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/config"
	"callboard/bridge/internal/rig"
)

const advertiseChatter = `{"op":"advertise","topic":"/chatter","type":"std_msgs/String"}`

func (p *dialectProgram) chat(text string) {
	p.t.Helper()
	p.say(fmt.Sprintf(`{"op":"publish","topic":"/chatter","msg":{"data":%q}}`, text))
}

// next fails unless the next message contains the text.
func (p *dialectProgram) next(want string) {
	p.t.Helper()
	if got := p.hears(want, func(bool, []byte) bool { return true }); !bytes.Contains(got, []byte(want)) {
		p.t.Fatalf("got %.300q, want %q", got, want)
	}
}

func TestRosbridgeClientTopics(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := bare(t, nil)
		talker, early, late := speak(t, b, "/rosbridge", nil), speak(t, b, "/rosbridge", nil), speak(t, b, "/rosbridge", nil)
		early.say(`{"op":"subscribe","topic":"chatter","type":"std_msgs/msg/String"}`)
		early.settled()
		talker.say(advertiseChatter)
		talker.chat("one")
		talker.chat("two")
		early.next(`{"op":"publish","topic":"chatter","msg":{"data":"one"}}`)
		early.next(`"two"`)

		late.say(`{"op":"call_service","service":"/rosapi/topics"}`)
		late.next(`"/chatter"`)
		late.say(`{"op":"call_service","service":"/rosapi/topic_type","args":{"topic":"/chatter"}}`)
		late.next(`std_msgs/String`)
		late.say(`{"op":"subscribe","topic":"/chatter","compression":"cbor-raw"}`)
		late.settled() // the topic is not latched
		early.say(`{"op":"unsubscribe","topic":"chatter"}`)
		early.settled()
		talker.chat("three")
		late.next("\x05\x00\x00\x00three")
		early.settled()

		talker.say(`{"op":"unadvertise","topic":"/chatter"}`)
		talker.settled()
		early.say(`{"op":"advertise","topic":"/chatter","type":"std_msgs/Bool","latch":true}`)
		early.say(`{"op":"publish","topic":"/chatter","msg":{"data":true}}`)
		early.settled()
		late.next("is std_msgs/Bool, not std_msgs/String")
		talker.say(`{"op":"subscribe","topic":"/chatter"}`)
		talker.next(`{"data":true}`)
	})
}

func TestRosbridgeClientTopicErrors(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := bare(t, nil)
		p, other := speak(t, b, "/rosbridge", nil), speak(t, b, "/rosbridge", nil)
		p.say(`{"op":"set_level","level":"warning"}`)
		p.chat("too early")
		p.next("advertise it first")
		p.say(advertiseChatter)
		p.chat("alone")
		p.next("has no subscriber")
		p.chat("alone again")
		p.settled()
		p.chat(strings.Repeat("x", 64<<10))
		p.next("expected at most 65536")
		p.say(`{"op":"publish","topic":"/chatter","msg":{"date":"x"}}`)
		p.next("date: unknown field")
		for text, want := range map[string]string{
			`{"op":"advertise","topic":"chatter","type":"std_msgs/Bool"}`:                        "is std_msgs/String",
			`{"op":"subscribe","topic":"/chatter","type":"std_msgs/Bool"}`:                       "is std_msgs/String",
			`{"op":"subscribe","topic":"/chatter","type":"std_msgs/String","condition":"false"}`: "has no readings",
		} {
			other.say(text)
			other.next(want)
		}
		// A command for a robot that is missing must not look delivered.
		for _, topic := range []string{"/cmd_vel", "/r9/cmd_vel", "/r9/goal_pose", "/r9/move_base/cancel", "/initialpose", "/r9/odom", "/clock", "/map", "/tf", "/callboard/condition/x"} {
			p.say(fmt.Sprintf(`{"op":"advertise","topic":%q,"type":"tf2_msgs/TFMessage"}`, topic))
			p.say(fmt.Sprintf(`{"op":"publish","topic":%q,"msg":{}}`, topic))
			p.hearsText(topic, "publishing is not supported")
		}
	})
}

func TestRosbridgeClientTopicRights(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := bare(t, func(c *config.Config) {
			c.Tokens = []config.Token{
				{Name: "all", Secret: "all", May: []string{"subscribe", "publish"}},
				{Name: "driver", Secret: "driver", May: []string{"command"}},
				{Name: "guest", Secret: "guest", Robots: []string{"r0"}, May: []string{"subscribe", "publish"}},
			}
		})
		talker := speak(t, b, "/rosbridge?token=all", nil)
		talker.say(advertiseChatter)
		talker.say(`{"op":"subscribe","topic":"/chatter"}`)
		talker.settled()
		for _, token := range []string{"driver", "guest"} {
			p := speak(t, b, "/rosbridge?token="+token, nil)
			p.say(`{"op":"subscribe","topic":"/chatter","type":"std_msgs/String"}`)
			p.say(advertiseChatter)
			p.chat("forged")
			p.next("may publish for all robots")
			talker.chat("secret")
			talker.next("secret")
			p.next("may subscribe to all robots")
			p.say(`{"op":"call_service","service":"/rosapi/topics"}`)
			if m := p.hearsText(`"op"`); m["op"] != "service_response" || strings.Contains(fmt.Sprint(m), "chatter") {
				t.Errorf("%s got %v", token, m)
			}
		}
	})
}
