package bridge_test

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/internal/rig"
	"callboard/subscribe/protocol"

	"github.com/gorilla/websocket"
)

func quickHeartbeat(c *config.Config) { c.Broker.Heartbeat = 0.1 }

func TestPublishLifeCycle(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := bare(t, quickHeartbeat)
		url := b.WebSocketURL()
		s, p := plainHello(t, url), plainHello(t, url, `"client":"sensor"`)
		if got := s.watch("hot", "custom.heat > 40"); !strings.Contains(got, "nobody has published custom.heat") {
			t.Errorf("no warning in %s", got)
		}
		for _, heat := range []int{41, 41, 20, 42} {
			p.heat("oven", heat)
		}
		s.expect("robot", `"away"`) // like any robot that is added
		s.expect("robot", `"up"`)
		s.expect("notify", `"robot":"oven","interface":"custom","index":0`, `"heat":41`)
		s.expect("notify", `"heat":42`)
		if got := s.watch("typo", "custom.heat > custom.haet"); !strings.Contains(got, "published custom.haet yet") {
			t.Errorf("wrong warning in %s", got)
		}
		s.say(`{"op":"command","id":"c","robot":"oven","name":"stop"}`)
		s.expect("reply", "not_found")
		if n := sum(scrape(t, b), "callboard_robots_readings_total"); n != 3 {
			t.Errorf("%v readings were tested, want 3", n)
		}

		p.Close()
		s.expect("robot", `"away"`)
		if state := robotsNow(t, b)["oven"].State; state != "away" {
			t.Errorf("listed as %q, want away", state)
		}
		p = plainHello(t, url, p.resume)
		p.heat("oven", 42)
		p.heat("oven", 43)
		s.expect("notify", `"heat":43`)
		p.goodbye()
		until(t, "oven is forgotten", func() bool { return len(robotsNow(t, b)) == 0 })

		plainHello(t, url, `"client":"sensor"`).heat("oven", 43) // a new session has its own ids
		s.expect("notify", `"heat":43`)
	})
}

func TestPublishInterfaces(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := bare(t, nil)
		c := plainHello(t, b.WebSocketURL())
		c.watch("all", "true")
		for _, tt := range []struct{ interf, reading, want string }{
			{"laser", `{"ranges":[3,null,0.5],"angle_min":-1,"angle_max":1,"max_range":8,"min":7},"time":1`, `"min":0.5,"max":8,"bearing":1,`},
			{"laser", `{"ranges":[3,null,0.5],"angle_min":-1,"angle_max":1,"max_range":8},"time":1`, `"invalid":1`}, // not the second half of a scan
			{"sonar", `{"ranges":[2,1]}`, `"nearest":1,"bearing":null`},
			{"sonar", `{"ranges":[2,1],"bearings":[0,1.5]}`, `"nearest":1,"bearing":1.5`},
			{"position", `{"x":1,"vx":3,"vy":4},"index":2,"time":12.5`, `"speed":5,"stall":false,"time":12.5,"index":2`},
			{"position", `{"z":1}`, `"position3d"`},
			{"power", `{"percent":50}`, `"percent":50,"volts":null`},
			{"custom", `{"s":"NaN \"\u0000","on":true,"x":null}`, `"s":"NaN \"\u0000","on":true,"x":null`},
		} {
			c.say(publishText("", "r", tt.interf, tt.reading))
			c.expect("notify", tt.want)
		}
		cbor := speak(t, b, "/ws", nil, protocol.SubprotocolCBOR)
		for _, text := range []string{`{"op":"hello"}`, publishText("1", "r", "laser", `{"ranges":[1,-1e999]}`)} {
			if err := cbor.WriteMessage(websocket.BinaryMessage, protocol.AppendCBOR(nil, []byte(text))); err != nil {
				t.Fatal(err)
			}
		}
		c.expect("notify", `"min":0.02,`)

		c.say(publishText("1", "a b", "custom", `{}`))
		c.expect("reply", "bad_message", "`robot`")
		c.say(publishText("", "r", "power", `{"prcent":1}`))
		c.expect("error", "bad_message", "`percent`")
		for i := range 16 {
			c.say(publishText("", "many", "custom", fmt.Sprint(`{},"index":`, i)))
		}
		c.say(publishText("1", "many", "custom", `{},"index":16`))
		c.expect("reply", "overloaded")
	})
}

func TestPublishToPlayerRobot(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		l := &lasers{}
		brokers := row(t, 2, map[int]config.Player{1: {Address: rig.Of(t).Player(l).Address, Robot: "r0"}})
		until(t, "r0 is up", func() bool { return robotsNow(t, brokers[0])["r0"].State == "up" })
		s, p := plainHello(t, brokers[1].WebSocketURL()), plainHello(t, brokers[0].WebSocketURL())
		s.watch("scan", "laser.min < 2")
		s.watch("both", "laser.min < 2 && custom.heat > 40", `"trigger":"change","devices":["custom"]`)
		l.scan(7, 1)
		s.expect("notify", `"scan"`)
		p.heat("r0", 41)
		s.expect("notify", `"time":7,`, `"state":true`)
		p.say(publishText("l", "r0", "laser", `{"ranges":[1]}`))
		p.expect("reply", "conflict")
		p.Close()
		s.expect("notify", `"state":false`)
		s.expect("robot", `"device":"custom:0"`, `"away"`)
		plainHello(t, brokers[0].WebSocketURL()).heat("r0", 41)
		s.expect("robot", `"device":"custom:0"`, `"up"`)
		s.expect("notify", `"state":true`)
	})
}

func TestPublishedRobotsAreNeighbours(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		c := plainHello(t, bare(t, nil).WebSocketURL())
		c.watch("near", "nearest.distance < 1", `"robots":["a"]`)
		for step := range 20 {
			c.say(publishText("", "a", "position", fmt.Sprint(`{},"time":`, float64(step)/10)))
			c.say(publishText("", "b", "position", fmt.Sprint(`{"x":0.5},"time":`, float64(step)/10)))
		}
		c.expect("notify", `"proximity"`, `"distance":0.5,"robot":"b"`)
	})
}

func TestPublishedLaserLeavesRanger(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := simulated(t, nil, "r0")
		until(t, "r0 is read", func() bool { return robotsNow(t, b)["r0"].Readings > 10 })
		c := plainHello(t, b.WebSocketURL())
		for _, tt := range [][3]string{{"laser", `{"ranges":[1]}`, "conflict"}, {"position", `{"z":1}`, "conflict"}, {"laser", `{"ranges":[1]},"index":9`, `"ok":true`}} {
			c.say(publishText("1", "r0", tt[0], tt[1]))
			c.expect("reply", tt[2])
		}
		c.watch("scans", "laser.count > 1")
		c.expect("notify", `"interface":"ranger"`)
	})
}

func TestPublishRights(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := bare(t, func(c *config.Config) {
			c.Tokens = []config.Token{
				{Name: "old", Secret: "old-0123456789abcdef"},
				{Name: "new", Secret: "new-0123456789abcdef", May: []string{"publish"}, Robots: []string{"oven*"}},
			}
			c.Complete()
		})
		for _, tt := range [][3]string{{"old", "oven", "forbidden"}, {"new", "r1", "forbidden"}, {"new", "oven", `"ok":true`}} {
			c := plainHello(t, b.WebSocketURL(), `"token":"`+tt[0]+`-0123456789abcdef"`)
			c.say(publishText("1", tt[1], "custom", `{}`))
			c.expect("reply", tt[2])
		}
	})
}

func TestPublishBackpressure(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const count = 5000
		url := bare(t, func(c *config.Config) { c.Limits.Inbox.Count = 1000 }).WebSocketURL()
		s, p := plainHello(t, url, `"client":"slow"`, `"window":1`), plainHello(t, url)
		s.watch("all", "true")
		go func() {
			for i := range count {
				_ = p.WriteMessage(websocket.TextMessage, []byte(publishText("", "oven", "custom", fmt.Sprintf(`{"n":%d}`, i)))) // a failure shows below
			}
		}()
		for i := range count {
			m := s.hearsText(`"op":"notify"`)
			if at(m, "reading", "n") != float64(i) {
				t.Fatalf("notification %d is %v", i, m)
			}
			s.say(fmt.Sprintf(`{"op":"ack","source":%q,"num":%v}`, m["source"], m["seq"]))
		}
	})
}

func TestPublishAfterRestart(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		c := config.Default()
		c.Broker.ID, c.Broker.Listen, c.Broker.Data = "b1", "127.0.0.1:0", t.TempDir()
		b, err := rig.Of(t).NewBridge(bridge.Config{Config: c})
		if err != nil {
			t.Fatal(err)
		}
		stop := rig.Of(t).Go(b.Run)
		p := plainHello(t, b.WebSocketURL(), `"client":"sensor"`)
		p.heat("oven", 1)
		p.Close()
		stop()
		b = startAs(t, bridge.Config{Config: c})
		until(t, "oven is listed", func() bool { return robotsNow(t, b)["oven"].State == "away" })
		p = plainHello(t, b.WebSocketURL(), p.resume)
		p.watch("all", "true")
		p.heat("oven", 1)
		p.heat("oven", 2)
		p.expect("notify", `"heat":2`)
	})
}
