package rules

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"

	"github.com/gorilla/websocket"
)

func quickHeartbeat(c *config.Config) { c.Broker.Heartbeat = 0.1 }

func TestPublishLifeCycle(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.BareBroker(t, quickHeartbeat)
		url := b.WebSocketURL()
		s, p := brokertest.PlainHello(t, url), brokertest.PlainHello(t, url, `"client":"sensor"`)
		if got := s.Watch("hot", "custom.heat > 40"); !strings.Contains(got, "nobody has published custom.heat") {
			t.Errorf("no warning in %s", got)
		}
		for _, heat := range []int{41, 41, 20, 42} {
			p.Heat("oven", heat)
		}
		s.Expect("robot", `"away"`) // like any robot that is added
		s.Expect("robot", `"up"`)
		s.Expect("notify", `"robot":"oven","interface":"custom","index":0`, `"heat":41`)
		s.Expect("notify", `"heat":42`)
		if got := s.Watch("typo", "custom.heat > custom.haet"); !strings.Contains(got, "published custom.haet yet") {
			t.Errorf("wrong warning in %s", got)
		}
		s.Say(`{"op":"command","id":"c","robot":"oven","name":"stop"}`)
		s.Expect("reply", "not_found")
		if n := brokertest.Sum(brokertest.Scrape(t, b), "callboard_robots_readings_total"); n != 3 {
			t.Errorf("%v readings were tested, want 3", n)
		}

		p.Close()
		s.Expect("robot", `"away"`)
		if state := brokertest.RobotsNow(t, b)["oven"].State; state != "away" {
			t.Errorf("listed as %q, want away", state)
		}
		p = brokertest.PlainHello(t, url, p.Resume)
		p.Heat("oven", 42)
		p.Heat("oven", 43)
		s.Expect("notify", `"heat":43`)
		p.Goodbye()
		brokertest.Until(t, "oven is forgotten", func() bool { return len(brokertest.RobotsNow(t, b)) == 0 })

		brokertest.PlainHello(t, url, `"client":"sensor"`).Heat("oven", 43) // a new session has its own ids
		s.Expect("notify", `"heat":43`)
	})
}

func TestPublishInterfaces(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.BareBroker(t, nil)
		c := brokertest.PlainHello(t, b.WebSocketURL())
		c.Watch("all", "true")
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
			c.Say(brokertest.PublishText("", "r", tt.interf, tt.reading))
			c.Expect("notify", tt.want)
		}
		cbor := brokertest.Speak(t, b, "/ws", nil, protocol.SubprotocolCBOR)
		for _, text := range []string{`{"op":"hello"}`, brokertest.PublishText("1", "r", "laser", `{"ranges":[1,-1e999]}`)} {
			if err := cbor.WriteMessage(websocket.BinaryMessage, protocol.AppendCBOR(nil, []byte(text))); err != nil {
				t.Fatal(err)
			}
		}
		c.Expect("notify", `"min":0.02,`)

		c.Say(brokertest.PublishText("1", "a b", "custom", `{}`))
		c.Expect("reply", "bad_message", "`robot`")
		c.Say(brokertest.PublishText("", "r", "power", `{"prcent":1}`))
		c.Expect("error", "bad_message", "`percent`")
		for i := range 16 {
			c.Say(brokertest.PublishText("", "many", "custom", fmt.Sprint(`{},"index":`, i)))
		}
		c.Say(brokertest.PublishText("1", "many", "custom", `{},"index":16`))
		c.Expect("reply", "overloaded")
	})
}

func TestPublishToPlayerRobot(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		l := &brokertest.Lasers{}
		brokers := brokertest.Row(t, 2, map[int]config.Player{1: {Address: rig.Of(t).Player(l).Address, Robot: "r0"}})
		brokertest.Until(t, "r0 is up", func() bool { return brokertest.RobotsNow(t, brokers[0])["r0"].State == "up" })
		s, p := brokertest.PlainHello(t, brokers[1].WebSocketURL()), brokertest.PlainHello(t, brokers[0].WebSocketURL())
		s.Watch("scan", "laser.min < 2")
		s.Watch("both", "laser.min < 2 && custom.heat > 40", `"trigger":"change","devices":["custom"]`)
		l.Scan(7, 1)
		s.Expect("notify", `"scan"`)
		p.Heat("r0", 41)
		s.Expect("notify", `"time":7,`, `"state":true`)
		p.Say(brokertest.PublishText("l", "r0", "laser", `{"ranges":[1]}`))
		p.Expect("reply", "conflict")
		p.Close()
		s.Expect("notify", `"state":false`)
		s.Expect("robot", `"device":"custom:0"`, `"away"`)
		brokertest.PlainHello(t, brokers[0].WebSocketURL()).Heat("r0", 41)
		s.Expect("robot", `"device":"custom:0"`, `"up"`)
		s.Expect("notify", `"state":true`)
	})
}

func TestPublishedRobotsAreNeighbours(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		c := brokertest.PlainHello(t, brokertest.BareBroker(t, nil).WebSocketURL())
		c.Watch("near", "nearest.distance < 1", `"robots":["a"]`)
		for step := range 20 {
			c.Say(brokertest.PublishText("", "a", "position", fmt.Sprint(`{},"time":`, float64(step)/10)))
			c.Say(brokertest.PublishText("", "b", "position", fmt.Sprint(`{"x":0.5},"time":`, float64(step)/10)))
		}
		c.Expect("notify", `"proximity"`, `"distance":0.5,"robot":"b"`)
	})
}

func TestPublishedLaserLeavesRanger(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, nil, "r0")
		brokertest.Until(t, "r0 is read", func() bool { return brokertest.RobotsNow(t, b)["r0"].Readings > 10 })
		c := brokertest.PlainHello(t, b.WebSocketURL())
		for _, tt := range [][3]string{{"laser", `{"ranges":[1]}`, "conflict"}, {"position", `{"z":1}`, "conflict"}, {"laser", `{"ranges":[1]},"index":9`, `"ok":true`}} {
			c.Say(brokertest.PublishText("1", "r0", tt[0], tt[1]))
			c.Expect("reply", tt[2])
		}
		c.Watch("scans", "laser.count > 1")
		c.Expect("notify", `"interface":"ranger"`)
	})
}

func TestPublishRights(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.BareBroker(t, func(c *config.Config) {
			c.Tokens = []config.Token{
				{Name: "old", Secret: "old-0123456789abcdef"},
				{Name: "new", Secret: "new-0123456789abcdef", May: []string{"publish"}, Robots: []string{"oven*"}},
			}
			c.Complete()
		})
		for _, tt := range [][3]string{{"old", "oven", "forbidden"}, {"new", "r1", "forbidden"}, {"new", "oven", `"ok":true`}} {
			c := brokertest.PlainHello(t, b.WebSocketURL(), `"token":"`+tt[0]+`-0123456789abcdef"`)
			c.Say(brokertest.PublishText("1", tt[1], "custom", `{}`))
			c.Expect("reply", tt[2])
		}
	})
}

func TestPublishBackpressure(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const count = 5000
		url := brokertest.BareBroker(t, func(c *config.Config) { c.Limits.Inbox.Count = 1000 }).WebSocketURL()
		s, p := brokertest.PlainHello(t, url, `"client":"slow"`, `"window":1`), brokertest.PlainHello(t, url)
		s.Watch("all", "true")
		go func() {
			for i := range count {
				_ = p.WriteMessage(websocket.TextMessage, []byte(brokertest.PublishText("", "oven", "custom", fmt.Sprintf(`{"n":%d}`, i)))) // a failure shows below
			}
		}()
		for i := range count {
			m := s.HearsText(`"op":"notify"`)
			if brokertest.ValueAt(m, "reading", "n") != float64(i) {
				t.Fatalf("notification %d is %v", i, m)
			}
			s.Say(fmt.Sprintf(`{"op":"ack","source":%q,"num":%v}`, m["source"], m["seq"]))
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
		p := brokertest.PlainHello(t, b.WebSocketURL(), `"client":"sensor"`)
		p.Heat("oven", 1)
		p.Close()
		stop()
		b = brokertest.StartAs(t, bridge.Config{Config: c})
		brokertest.Until(t, "oven is listed", func() bool { return brokertest.RobotsNow(t, b)["oven"].State == "away" })
		p = brokertest.PlainHello(t, b.WebSocketURL(), p.Resume)
		p.Watch("all", "true")
		p.Heat("oven", 1)
		p.Heat("oven", 2)
		p.Expect("notify", `"heat":2`)
	})
}
