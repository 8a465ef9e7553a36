package brokertest

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

// Puppets is a Player server whose robots send what the test dictates. Robot i has the
// position and the laser with index i.
type Puppets struct {
	Player config.Player
	Pub    server.Publisher
	Stop   func()
	Time   atomic.Pointer[float64] // s; if set, the server's clock, so that a stalled test is a paused simulation
}

// Clock is negative unless Time is set, so that the broker does not date the test's stamps by it.
func (p *Puppets) Clock() float64 {
	if t := p.Time.Load(); t != nil {
		return *t
	}
	return float64(time.Now().UnixMicro())/1e6 - 1<<32
}

func NewPuppets(t *testing.T, names ...string) *Puppets {
	t.Helper()
	listener, err := rig.Of(t).Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &Puppets{Player: config.Player{Address: listener.Addr().String(), Robots: map[string][]string{}}}
	for i, name := range names {
		p.Player.Robots[name] = []string{fmt.Sprint("position2d:", i), fmt.Sprint("laser:", i)}
	}
	s, err := server.New(server.Config{Listener: listener, Drivers: []server.Driver{p}, QueueLength: 1 << 16, Clock: p.Clock})
	if err != nil {
		t.Fatal(err)
	}
	p.Stop = rig.Of(t).Go(s.Run)
	return p
}

func (p *Puppets) Devices() (all []server.DeviceInfo) {
	for i := range uint16(len(p.Player.Robots)) {
		all = append(all, server.DeviceInfo{Interf: player.InterfacePosition2D, Index: i, Driver: "puppet"}, server.DeviceInfo{Interf: player.InterfaceLaser, Index: i, Driver: "puppet"})
	}
	return all
}

func (p *Puppets) Attach(pub server.Publisher) { p.Pub = pub }
func (p *Puppets) Open(player.Addr) error      { return nil }
func (p *Puppets) Close(player.Addr)           {}
func (p *Puppets) Handle(c *server.Call)       { c.Nack(nil) }

func (p *Puppets) Move(robot int, at, x, y float64) {
	p.Pub.Publish(player.Addr{Interf: player.InterfacePosition2D, Index: uint16(robot)}, 1, at, &iface.Position2DData{Pos: iface.Pose2D{Px: x, Py: y}})
}

func (p *Puppets) Scan(robot int, at float64) {
	p.Pub.Publish(player.Addr{Interf: player.InterfaceLaser, Index: uint16(robot)}, 1, at, &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{1, 2, 3}})
}

var DockZone = map[string][][2]float64{"dock": {{-1, -1}, {3, -1}, {3, 3}, {-1, 3}}}

// PatientConfig is that of a broker for which no pose is late.
func PatientConfig(t *testing.T, id string, players ...config.Player) *config.Config {
	c := config.Default()
	c.Broker.ID, c.Broker.Listen, c.Broker.Data = id, "127.0.0.1:0", t.TempDir()
	c.Players, c.Zones, c.Proximity.Lateness = players, DockZone, 30
	c.Limits.Inbox.Count = 100_000 // a client may read a whole run at its end
	return c
}

// Spread runs a row of brokers, one for each Player server, and waits until all know all robots.
func Spread(t *testing.T, mode string, servers ...*Puppets) (brokers []*bridge.Bridge, stops []func()) {
	t.Helper()
	var links []string
	robots := 0
	for _, p := range servers {
		links, robots = append(links, rig.Of(t).FreeAddress()), robots+len(p.Player.Robots)
	}
	for i, p := range servers {
		c := PatientConfig(t, fmt.Sprint("b", i), p.Player)
		c.Broker.Links, c.Registry.Mode = links[i], mode
		if mode == "one" {
			c.Registry.Broker = "b0"
		}
		for _, j := range []int{i - 1, i + 1} {
			if j >= 0 && j < len(servers) {
				c.Neighbours = append(c.Neighbours, config.Neighbour{ID: fmt.Sprint("b", j), Address: links[j]})
			}
		}
		c.Complete()
		b, err := rig.Of(t).NewBridge(bridge.Config{Config: c})
		if err != nil {
			t.Fatal(err)
		}
		brokers, stops = append(brokers, b), append(stops, rig.Of(t).Go(b.Run))
	}
	for _, b := range brokers {
		AwaitPuppets(t, b.URL(), robots)
		c := Attach(t, b)
		Until(t, "the registry knows all brokers", func() bool {
			defer c.Unsubscribe(t.Context(), "probe")
			return len(Subscribe(t, c, protocol.Subscription{ID: "probe", Condition: "position.x > 1e9"}).Sources) == len(servers)
		})
		c.Close()
	}
	return brokers, stops
}

func APIList[T any](t *testing.T, url, what string) (all []T) {
	t.Helper()
	r, err := rig.Of(t).HTTP().Get(url + "/api/" + what)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if err := json.NewDecoder(r.Body).Decode(&all); err != nil {
		t.Fatal(err)
	}
	return all
}

func AwaitPuppets(t *testing.T, url string, robots int) {
	t.Helper()
	Until(t, "all devices are open", func() bool {
		return len(slices.DeleteFunc(APIList[node.Robot](t, url, "robots"), func(r node.Robot) bool { return len(r.Devices) != 2 })) == robots
	})
}

// AwaitFetchers waits until exactly these brokers fetch poses, each from so many sources.
func AwaitFetchers(t *testing.T, url string, sources int, brokers ...string) {
	t.Helper()
	Until(t, fmt.Sprint("poses are fetched by ", brokers), func() bool {
		var got []string
		for _, s := range APIList[node.Subscription](t, url, "subscriptions") {
			if s.ID != "poses" || !s.Attached {
				continue
			}
			if got = append(got, s.Broker); len(slices.DeleteFunc(s.Sequence, func(q node.Sequence) bool { return q.Num == 0 })) != sources {
				return false
			}
		}
		return slices.Equal(got, brokers)
	})
}

// AwaitEvent skips events until one of type T is accepted.
func AwaitEvent[T callboard.Event](t *testing.T, c *callboard.Client, accept func(T) bool) (found T) {
	t.Helper()
	for deadline := time.After(Patience); ; {
		select {
		case e := <-c.Events():
			if e, ok := e.(T); ok && accept(e) {
				return e
			}
		case <-deadline:
			t.Fatalf("no matching %T", found)
		}
	}
}
