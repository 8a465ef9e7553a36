package brokertest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/internal/testing/rig"
	"callboard/player/floorplan"
	"callboard/player/server"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"

	"github.com/gorilla/websocket"
)

// Twice reports whether a topic is subscribed to already: then a status says so.
func (v *Viewer) Twice(id int, topic string) bool {
	before, there := v.taken[topic]
	v.taken[topic] = id
	return there && before != id
}

// yard is a world with a robot of everything that simulated ones have.
const yard = `
define scanner ranger ( sensor ( range [0 8] fov 180 samples 9 ) pose [0.1 0 0.1 0] )
define ring ranger ( sensor ( range [0 4] fov 10 samples 1 pose [0.1 0.1 0 90] ) sensor ( range [0 4] fov 10 samples 1 pose [0.1 -0.1 0 -90] ) )
define rover position ( size [0.4 0.4 0.3] drive "diff" scanner() ring() fiducial( range_max 8 fov 180 ) )
model ( size [0.2 6 1] pose [3 0 0 0] fiducial_return 5 )
`

// Simulated runs a world with robots and a broker that reads them, until the test
// ends.
func Simulated(t *testing.T, change func(*config.Config), robots ...string) *bridge.Bridge {
	t.Helper()
	return SimulatedAt(t, 1, change, robots...)
}

// SimulatedAt is simulated at a multiple of real time.
func SimulatedAt(t *testing.T, speed float64, change func(*config.Config), robots ...string) *bridge.Bridge {
	t.Helper()
	var text strings.Builder
	text.WriteString(yard)
	for i, name := range robots {
		fmt.Fprintf(&text, "rover ( name %q pose [0 %d 0 0] localization \"odom\" )\n", name, 2*i)
	}
	file, problems := worldfile.Load(func(string) ([]byte, error) { return []byte(text.String()), nil }, "yard.world")
	if err := problems.First(); err != nil {
		t.Fatal(err)
	}
	world, err := sim.New(sim.Config{World: file})
	if err != nil {
		t.Fatal(err)
	}
	driver, err := simdriver.New(simdriver.Config{World: world, Speed: speed})
	if err != nil {
		t.Fatal(err)
	}
	low, high := world.Bounds()
	plan := floorplan.Plan{World: "yard", Min: [2]float64{low.X, low.Y}, Max: [2]float64{high.X, high.Y}}
	for _, o := range world.Still() {
		var points [][2]float64
		for _, p := range append(o.Points, o.Points[0]) {
			points = append(points, [2]float64{p.X, p.Y})
		}
		plan.Outlines = append(plan.Outlines, points)
	}
	walls, err := floorplan.NewDriver(plan)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	var players []config.Player
	for _, name := range robots {
		drivers, err := driver.Drivers([]string{name})
		if err != nil {
			t.Fatal(err)
		}
		listener, err := rig.Of(t).Listen("127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		s, err := server.New(server.Config{Listener: listener, Drivers: append(drivers, driver.World(), walls), Clock: driver.Clock})
		if err != nil {
			t.Fatal(err)
		}
		players = append(players, config.Player{Address: listener.Addr().String(), Robot: name})
		running.Go(func() { _ = s.Run(ctx) })
	}
	running.Go(func() { _ = driver.Run(ctx) })
	t.Cleanup(func() { cancel(); running.Wait() })
	c := config.Default()
	c.Broker.ID, c.Broker.Listen, c.Broker.Data = "b1", "127.0.0.1:0", t.TempDir()
	c.Players = players
	if change != nil {
		change(c)
	}
	b := StartAs(t, bridge.Config{Config: c})
	return b
}

// program is a program that speaks one of the dialects.
type DialectProgram struct {
	*websocket.Conn
	T testing.TB
}

// Speak connects to a dialect.
func Speak(t testing.TB, b *bridge.Bridge, path string, header http.Header, subprotocols ...string) *DialectProgram {
	t.Helper()
	d := rig.Of(t).WebSocket(subprotocols...)
	ws, _, err := d.Dial("ws"+strings.TrimPrefix(b.URL(), "http")+path, header)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ws.Close() })
	return &DialectProgram{ws, t}
}

func (p *DialectProgram) Say(text string) {
	p.T.Helper()
	if err := p.WriteMessage(websocket.TextMessage, []byte(text)); err != nil {
		p.T.Fatal(err)
	}
}

// Hears returns the next message for which is says so, and what it holds.
func (p *DialectProgram) Hears(what string, is func(binary bool, message []byte) bool) []byte {
	p.T.Helper()
	_ = p.SetReadDeadline(time.Now().Add(Patience))
	var last []byte
	for {
		kind, message, err := p.ReadMessage()
		if err != nil {
			p.T.Fatalf("waiting for %s: %v; heard last: %.300q", what, err, last)
		}
		if is(kind == websocket.BinaryMessage, message) {
			return message
		}
		last = message
	}
}

// HearsText returns the next text in which all words stand.
func (p *DialectProgram) HearsText(words ...string) map[string]any {
	p.T.Helper()
	text := p.Hears(strings.Join(words, " "), func(binary bool, message []byte) bool {
		for _, w := range words {
			if binary || !bytes.Contains(message, []byte(w)) {
				return false
			}
		}
		return true
	})
	var m map[string]any
	if err := json.Unmarshal(text, &m); err != nil {
		p.T.Fatalf("%.300s: %v", text, err)
	}
	return m
}

// ValueAt returns what stands at a path of names in an object.
func ValueAt(m any, path ...string) any {
	for _, name := range path {
		object, _ := m.(map[string]any)
		m = object[name]
	}
	return m
}

// Settled waits until the broker has handled the client's messages, and fails if it
// sends anything meanwhile.
func (p *DialectProgram) Settled() {
	p.T.Helper()
	p.Say(`{"op":"call_service","service":"/rosapi/nodes"}`)
	if m := p.HearsText(`"op"`); m["op"] != "service_response" {
		p.T.Fatalf("got %v, want nothing", m)
	}
}

func (p *DialectProgram) Chat(text string) {
	p.T.Helper()
	p.Say(fmt.Sprintf(`{"op":"publish","topic":"/chatter","msg":{"data":%q}}`, text))
}

// Next fails unless the next message contains the text.
func (p *DialectProgram) Next(want string) {
	p.T.Helper()
	if got := p.Hears(want, func(bool, []byte) bool { return true }); !bytes.Contains(got, []byte(want)) {
		p.T.Fatalf("got %.300q, want %q", got, want)
	}
}

// BareBroker is a broker without robots.
func BareBroker(t *testing.T, change func(*config.Config)) *bridge.Bridge {
	t.Helper()
	c := config.Default()
	c.Broker.ID, c.Broker.Listen, c.Broker.Data = "b1", "127.0.0.1:0", t.TempDir()
	if change != nil {
		change(c)
	}
	return StartAs(t, bridge.Config{Config: c})
}

// Offers has a program offer a service, and waits until the broker has it.
func (p *DialectProgram) Offers(service, kind string) {
	p.T.Helper()
	p.Say(fmt.Sprintf(`{"op":"advertise_service","service":%q,"type":%q}`, service, kind))
	if values, ok := p.Answer("/rosapi/service_type", fmt.Sprintf(`{"service":%q}`, service)); !ok || ValueAt(values, "type") != kind {
		p.T.Fatalf("%s is %v", service, values)
	}
}

// Called waits for a call of a service that the program offers, and returns its id and
// arguments.
func (p *DialectProgram) Called(service string) (id string, args any) {
	p.T.Helper()
	m := p.HearsText(`"call_service"`, fmt.Sprintf(`"service":%q`, service))
	return m["id"].(string), m["args"]
}

// Answer calls a service and returns what comes of it.
func (p *DialectProgram) Answer(service, args string) (values any, ok bool) {
	p.T.Helper()
	p.Say(fmt.Sprintf(`{"op":"call_service","id":"asked","service":%q,"args":%s}`, service, args))
	m := p.HearsText(`"service_response"`, `"asked"`)
	return m["values"], m["result"] == true
}

// Message subscribes to a topic, and returns its first message.
func (p *DialectProgram) Message(topic, kind string) map[string]any {
	p.T.Helper()
	p.Say(fmt.Sprintf(`{"op":"subscribe","id":"one","topic":%q,"type":%q}`, topic, kind))
	m := p.HearsText(`"publish"`, fmt.Sprintf(`"topic":%q`, topic))
	p.Say(fmt.Sprintf(`{"op":"unsubscribe","id":"one","topic":%q}`, topic))
	return m["msg"].(map[string]any)
}

// Knows waits until robots are there, with their names in the topics.
func (p *DialectProgram) Knows(robots ...string) {
	p.T.Helper()
	for _, robot := range robots {
		p.Message("/"+robot+"/odom", "nav_msgs/Odometry")
	}
}

// IsNear reports whether a number is as it should be.
func IsNear(v any, want float64) bool {
	f, ok := v.(float64)
	return ok && math.Abs(f-want) < 0.06
}

// Speed waits until a robot goes so fast.
func (p *DialectProgram) Speed(topic string, want float64) {
	p.T.Helper()
	p.Hears(fmt.Sprintf("%s at %v m/s", topic, want), func(_ bool, text []byte) bool {
		var m map[string]any
		return json.Unmarshal(text, &m) == nil && m["topic"] == topic && ValueAt(m, "msg", "twist", "twist", "linear", "x") == want
	})
}
