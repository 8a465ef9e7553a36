//go:build unix

package lockstep

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/gorilla/websocket"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/player/server"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"
	"callboard/subscribe/protocol"
)

const (
	patience = 20 * time.Second
	hello    = `{"op":"hello"}`
	settings = `
[limits]
condition_length = 40
client_subscriptions = 2
subscription_bytes = 2000

[[player]]
address = "127.0.0.1:1" # never dialled: the test supplies a pipe
robots = { r0 = ["position2d:0"], slow = ["position2d:1"], baseless = ["position2d:2"] }

[robot.slow]
max_speed = 0.5
max_turn_rate = 1
command_timeout = 0.3

[robot.baseless]
base = "position2d:7"
`
)

// sourceName matches the source of a sequence, which includes the time at which a broker started.
var sourceName = regexp.MustCompile(source + `\.\d+`)

func testConfig(t *testing.T) *config.Config {
	c, problems := config.Parse("test.toml", settings, func(c *config.Config) {
		c.Broker.ID, c.Broker.Listen, c.Broker.Data, c.Beacon.Announce = source, "127.0.0.1:0", t.TempDir(), false
	})
	return must(c, problems.Err())
}

func testWorld() *sim.World {
	const text = `position(name "r0" localization "gps") position(name "slow" localization "gps" pose [0 5 0 0]) position(name "baseless" pose [0 -5 0 0])`
	file, problems := worldfile.Load(func(string) ([]byte, error) { return []byte(text), nil }, "three.world")
	return must(sim.New(sim.Config{World: must(file, problems.First())}))
}

// background runs functions until the test ends.
func background(t *testing.T, all ...func(context.Context) error) {
	var running sync.WaitGroup
	for _, f := range all {
		running.Go(func() { _ = f(t.Context()) })
	}
	t.Cleanup(running.Wait)
}

// startBroker returns the address of a broker that reads the simulator.
func startBroker(t *testing.T) string {
	simulation := must(simdriver.New(simdriver.Config{World: testWorld(), Speed: 1}))
	pipe := server.NewPipeListener("test", 0)
	drivers := append(must(simulation.Drivers(simulation.Robots())), simulation.World())
	robots := must(server.New(server.Config{Listener: pipe, Drivers: drivers, Clock: simulation.Clock}))
	b := must(bridge.New(bridge.Config{Config: testConfig(t), Dial: pipe.Dial}))
	background(t, simulation.Run, robots.Run, b.Run)
	p := dial(t, b.WebSocketURL())
	p.say(hello)
	p.say(`{"op":"subscribe","id":"up","condition":"position.x > -9"}`)
	for seen := map[any]bool{}; len(seen) < 3; {
		if m := p.read(); m["op"] == protocol.OpNotify {
			seen[m["robot"]] = true
		}
	}
	p.ws.Close()
	return b.WebSocketURL()
}

// startLockstep serves the same world and settings without a process.
func startLockstep(t *testing.T) *Controller {
	settings := testConfig(t)
	return startLockstepWith(t, Config{Settings: settings.Robot, Limits: settings.Limits})
}

func startLockstepWith(t *testing.T, config Config) *Controller {
	world := testWorld()
	stepper := must(simdriver.NewStepper(simdriver.Config{World: world}, "three", nil))
	config.Stepper = stepper
	config.Timeout = time.Hour
	c := must(open(config))
	c.process = &process{}
	background(t, func(ctx context.Context) error {
		defer c.endpoint.close()
		for c.Await(ctx) == nil {
			c.DeliverPublished((world.Time() + world.Interval()).Seconds())
			stepper.Step(receiver{c})
			c.Stepped(world.Seconds(), false)
		}
		return nil
	})
	return c
}

type peer struct{ ws *websocket.Conn }

func dial(t *testing.T, url string, subprotocols ...string) peer {
	ws, _, err := (&websocket.Dialer{Subprotocols: subprotocols}).Dial(url, nil)
	must(0, err)
	t.Cleanup(func() { ws.Close() })
	return peer{ws}
}

// read returns the next message, or the end of the connection as one.
func (p peer) read() (m map[string]any) {
	must(0, p.ws.SetReadDeadline(time.Now().Add(patience)))
	kind, text, err := p.ws.ReadMessage()
	if err != nil {
		return map[string]any{"closed": err.Error()}
	}
	if kind == websocket.BinaryMessage {
		text = must(protocol.AppendFromCBOR(nil, text))
	}
	must(0, json.Unmarshal(text, &m))
	return m
}

// say sends a message and returns the next answer. An empty message is not sent, and
// a prefix selects another way: "quiet " awaits nothing, "binary " and "raw " set the framing.
func (p peer) say(message string) string {
	switch how, rest, _ := strings.Cut(message, " "); {
	case message == "":
	case how == "quiet":
		must(0, p.ws.WriteMessage(websocket.TextMessage, []byte(rest)))
		return ""
	case how == "raw":
		must(p.ws.NetConn().Write([]byte(rest)))
	case how == "binary":
		must(0, p.ws.WriteMessage(websocket.BinaryMessage, []byte(rest)))
	case p.ws.Subprotocol() == protocol.SubprotocolCBOR:
		must(0, p.ws.WriteMessage(websocket.BinaryMessage, protocol.AppendCBOR(nil, []byte(message))))
	default:
		must(0, p.ws.WriteMessage(websocket.TextMessage, []byte(message)))
	}
	for {
		switch m := p.read(); m["op"] {
		case protocol.OpHeartbeat, protocol.OpNotify, protocol.OpRobot, protocol.OpSeen, protocol.OpBlind:
		case protocol.OpWelcome:
			return "welcome"
		default:
			return string(must(json.Marshal(m)))
		}
	}
}

func command(fields string) string { return `{"op":"command","id":"c",` + fields + `}` }

func subscription(id, condition string) string {
	return fmt.Sprintf(`{"op":"subscribe","id":%q,"condition":%q}`, id, condition)
}

func publication(robot, kind, reading string) string {
	return fmt.Sprintf(`{"op":"publish","id":"p","robot":%q,"interface":%q,"reading":%s}`, robot, kind, reading)
}

func inWorld(id, world string) string {
	return fmt.Sprintf(`{"op":"publish","id":%q,"robot":"gate","world":%q,"interface":"custom","reading":{}}`, id, world)
}

func manyDevices(count int) (all []string) {
	for i := range count {
		all = append(all, fmt.Sprintf(`{"op":"publish","id":"p%d","robot":"rack","interface":"custom","index":%[1]d,"reading":{}}`, i))
	}
	return all
}

// commandCases are the fields of commands, each with a part of its answer.
var commandCases = [][2]string{
	{`"robot":"r0","name":"get_pose"`, `"result":{"x":0,"y":0,"yaw":0}`},
	{`"robot":"r0","name":"get_color"`, `"color":"#`},
	{`"robot":"r0","name":"velocity","args":[0.5,0,0,1]`, `"ok":true`},
	{`"robot":"r0","name":"velocity","args":[0.5],"ttl":3600`, `"ok":true`},
	{`"robot":"r0","name":"goto","args":[1,0,0],"index":0`, `"ok":true`},
	{`"robot":"r0","name":"stop"`, `"ok":true`},
	{`"robot":"r0","name":"motors","args":["on"]`, `"ok":true`},
	{`"robot":"r0","name":"reset_odometry"`, `"ok":true`},
	{`"robot":"r0","name":"set_pose","args":[1,1,0]`, `"ok":true`},
	{`"robot":"slow","name":"velocity","args":[0.5,0,1]`, `"ok":true`},
	{`"robot":"r0","name":"velocity","args":[500]`, "the speed is 500 m/s"},
	{`"robot":"r0","name":"goto","args":[1e12,0,0]`, "a coordinate is 1e+12"},
	{`"robot":"r0","name":"set_pose","args":[1e12,0,0]`, "a coordinate is 1e+12"},
	{`"robot":"r0","name":"set_odometry","args":[0,1e12,0]`, "a coordinate is 1e+12"},
	{`"robot":"r0","name":"stop","name":"stop"`, "appears twice"},
	{`"robot":"slow","name":"velocity","args":[0.6]`, "max_speed, 0.5"},
	{`"robot":"slow","name":"velocity","args":[0,0,2]`, "max_turn_rate, 1"},
	{`"robot":"r0","name":"velocity","args":[1,0,0,0]`, "argument 4"},
	{`"robot":"r0","name":"velocity","args":[null]`, "not a number"},
	{`"robot":"r0","name":"velocity","args":1`, "expected a list"},
	{`"robot":"r0","name":"velocity"`, "got 0 arguments"},
	{`"robot":"r0","name":"stop","ttl":3601`, "ttl is 3601"},
	{`"robot":"r0","name":"stop","ttl":-1`, "ttl"},
	{`"robot":"r0","name":"stop","index":1`, "no device position2d:1"},
	{`"robot":"r0","name":"stop","index":-1`, "0 to 65535"},
	{`"robot":"r0","name":"get_pose","index":1`, "no device simulation:1"},
	{`"robot":"r0","name":"stop","interface":"laser"`, "not for laser"},
	{`"robot":"r0","name":"goal","args":[1,1,0]`, "no device of interface planner"},
	{`"robot":"r0","name":"fly"`, "unknown command"},
	{`"robot":"nobody","name":"fly"`, "no robot is named"},
	{`"Robot":"r0","name":"stop"`, "missing or empty"},
}

func TestAnswersAsABroker(t *testing.T) {
	type script struct {
		want     string // in the last answer
		messages []string
	}
	keyed := `{"op":"command","id":"c","key":"k","robot":"r0","name":"set_pose","args":[3,0,0]}`
	moved := []string{command(`"robot":"r0","name":"stop"`), keyed, "", command(`"robot":"r0","name":"set_pose","args":[2,0,0]`)}
	scripts := []script{
		{"hello first", []string{command(`"robot":"r0","name":"stop"`)}},
		{"duplicate hello", []string{hello, hello}},
		{"window is 0", []string{`{"op":"hello","window":0}`, ""}},
		{"only a client with an id", []string{`{"op":"hello","session":"x"}`, ""}},
		{"listed twice", []string{`{"op":"hello","subscriptions":[{"id":"a","condition":"true"},{"id":"a","condition":"true"}]}`, ""}},
		{"the limit is 2", []string{`{"op":"hello","subscriptions":[{"id":"a","condition":"true"},{"id":"b","condition":"true"},{"id":"c","condition":"true"}]}`, ""}},
		{"bad_condition", []string{`{"op":"hello","subscriptions":[{"id":"a","condition":"1 +"}]}`, ""}},
		{`"robots":3`, []string{`{"op":"hello","subscriptions":[{"id":"a","condition":"true"}]}`, ""}},
		{"not JSON", []string{hello, `{"op":`}},
		{"appears twice", []string{hello, `{"op":"step","op":"step"}`}},
		{"appears twice", []string{hello, `{"op":"step","commands":[],"commands":[]}`}},
		{"did you mean", []string{hello, `{"op":"subscrbe"}`}},
		{"a binary frame", []string{hello, "binary {}"}},
		{"close 1007", []string{hello, "{\"op\":\"\xff\"}"}},
		{"close 1009", []string{hello, `{"op":"step"}` + strings.Repeat(" ", protocol.MaxMessage)}},
		{"welcome", []string{hello + strings.Repeat(" ", protocol.MaxMessage)}},
		{"close 1002", []string{hello, "raw \x81\x02{}"}},                // not masked
		{"close 1002", []string{hello, "raw \x88\x81\x00\x00\x00\x00x"}}, // a close frame of one byte
		{"is in use", []string{hello, subscription("a", "true"), subscription("a", "true")}},
		{"which is the limit", []string{hello, subscription("a", "true"), subscription("b", "true"), subscription("c", "true")}},
		{"40", []string{hello, subscription("a", "true"+strings.Repeat(" && true", 5))}},
		{"overloaded", []string{hello, `{"op":"subscribe","id":"a","condition":"true","robots":["r0"` + strings.Repeat(`,"robot_with_a_long_name"`, 100) + `]}`}},
		{"control characters", []string{hello, subscription("a\n", "true")}},
		{`"robots":0`, []string{hello, subscription("a", "laser.min < 1")}},
		{`"robots":0`, []string{hello, subscription("a", "avg_over(laser.min, 1) < 1")}},
		{`"robots":1`, []string{hello, subscription("a", `robot == "slow"`)}},
		{`"sources":[]`, []string{hello, subscription("a", `robot == "nobody"`)}},
		{"looks like degrees", []string{hello, subscription("a", "position.yaw > 90")}},
		{"looks like degrees", []string{hello, subscription("a", "imu.yaw > 90")}}, // no robot can match it
		{"nobody has published custom.unheard yet", []string{hello, subscription("a", "custom.unheard > 1")}},
		{`"robots":1`, []string{hello, subscription("a", "true"), `{"op":"update","id":"a","robots":["slow"]}`}},
		{"not_found", []string{hello, `{"op":"update","id":"a","condition":"true"}`}},
		{"not_found", []string{hello, subscription("a", "true"), `{"op":"unsubscribe","id":"a"}`, `{"op":"unsubscribe","id":"a"}`}},
		{"but the last of source", []string{hello, subscription("a", "false"), `{"op":"ack","source":"SOURCE","num":9}`}},
		{"not issued by a broker", []string{hello, `{"op":"ack","source":"other","num":9}`}},
		{"what", []string{hello, `{"op":"list","id":"l","what":"zones"}`}},
		{`"ok":true`, []string{hello, publication("r0", "custom", `{"n":1}`)}},
		{"did you mean", []string{hello, publication("cart", "position", `{"yaww":1}`)}},
		{"bad_message", []string{hello, publication("a/b", "custom", `{"n":1}`)}},
		{"Player serves position2d:0", []string{hello, publication("r0", "position", `{"x":1}`)}},
		{"an index above 0", []string{hello, publication("r0", "position", `{"z":1}`)}},
		{"Player serves", []string{hello, `{"op":"publish","robot":"r0","interface":"position","reading":{}}`}},
		{"is in the world", []string{hello, inWorld("p1", "north"), inWorld("p2", "south")}},
		{"take no commands", []string{hello, publication("door", "custom", `{"open":true}`), command(`"robot":"door","name":"stop"`)}},
		{"16 published devices", append([]string{hello}, manyDevices(17)...)},
		{"no robot is named", []string{hello, command(`"key":"k","robot":"nobody","name":"stop"`)}},
		{"the speed is 500", []string{hello, command(`"key":"k","robot":"r0","name":"velocity","args":[500]`), ""}},
		// A repeated key gets the first answer again, and does not move the robot back.
		{`"x":2`, append(append([]string{`{"op":"hello","client":"again"}`}, moved...), keyed, "", command(`"robot":"r0","name":"get_pose"`))},
		{"conflict", append(append([]string{`{"op":"hello","client":"acked"}`}, moved...), `quiet {"op":"ack","key":"k"}`, keyed)},
		{"conflict", append(append([]string{hello}, moved...), keyed)},
	}
	broker, lockstep := startBroker(t), startLockstep(t).endpoint.url
	compare := func(s script, subprotocols ...string) {
		t.Helper()
		play := func(url string) (answers []string) {
			p := dial(t, url, subprotocols...)
			defer p.ws.Close()
			sequence := "SOURCE"
			for _, m := range s.messages {
				answer := p.say(strings.ReplaceAll(m, "SOURCE", sequence))
				if named := sourceName.FindString(answer); named != "" {
					sequence = named
				}
				answers = append(answers, strings.ReplaceAll(answer, sequence, "SOURCE"))
			}
			return answers
		}
		want, got := play(broker), play(lockstep)
		if diff := cmp.Diff(want, got); diff != "" || !strings.Contains(got[len(got)-1], s.want) {
			t.Errorf("%.100q: got %q, want %q in the last answer (-broker +lockstep):\n%s", s.messages, got, s.want, diff)
		}
	}
	for _, c := range commandCases {
		compare(script{c[1], []string{hello, command(c[0])}})
	}
	compare(script{"the speed is 500", []string{hello, command(`"robot":"r0","name":"velocity","args":[500]`)}}, "other", protocol.SubprotocolCBOR)
	for _, s := range scripts {
		compare(s)
	}
}

func TestHandshakeAsABroker(t *testing.T) {
	broker, lockstep := startBroker(t), startLockstep(t).endpoint.url
	for _, c := range []struct {
		want, path string
		header     http.Header
	}{
		{"101 " + protocol.SubprotocolCBOR, "/ws", http.Header{"Sec-Websocket-Protocol": {"other", protocol.SubprotocolCBOR}}},
		{"101 " + protocol.Subprotocol, "/", http.Header{"Sec-Websocket-Protocol": {protocol.Subprotocol}}},
		{"403", "/ws", http.Header{"Origin": {"http://other.example"}}},
		{"403", "/ws", http.Header{"Host": {"other.example"}}},
		{"404", "/other", nil},
	} {
		shake := func(url string) string {
			ws, r, err := new(websocket.Dialer).Dial(strings.TrimSuffix(url, "/ws")+c.path, c.header)
			if err == nil {
				defer ws.Close()
			} else if r == nil {
				t.Fatal(err)
			}
			return fmt.Sprint(r.StatusCode, " ", r.Header.Get("Sec-Websocket-Protocol"), string(must(io.ReadAll(r.Body))))
		}
		if want, got := shake(broker), shake(lockstep); got != want || !strings.HasPrefix(got, c.want) {
			t.Errorf("%+v: got %q, and from the broker %q", c, got, want)
		}
	}
}
