package rules

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// mutableBase is a stalled base that sends at 100 Hz until it is muted.
type mutableBase struct {
	pub      server.Publisher
	muted    atomic.Bool
	commands atomic.Int64
}

func (*mutableBase) Devices() []server.DeviceInfo {
	return []server.DeviceInfo{{Interf: player.InterfacePosition2D, Driver: "base"}}
}
func (b *mutableBase) Attach(pub server.Publisher) { b.pub = pub }

func (*mutableBase) Open(player.Addr) error { return nil }
func (*mutableBase) Close(player.Addr)      {}

func (b *mutableBase) Handle(c *server.Call) {
	if c.Header.Type == player.Command {
		b.commands.Add(1)
	} else {
		c.Nack(nil)
	}
}

func (b *mutableBase) Run(ctx context.Context) error {
	ticks := time.NewTicker(10 * time.Millisecond)
	defer ticks.Stop()
	for n := 1; ; n++ {
		select {
		case <-ctx.Done():
			return nil
		case <-ticks.C:
			if !b.muted.Load() {
				b.pub.Publish(player.Addr{Interf: player.InterfacePosition2D}, iface.DataPosition2DState, float64(n)/100, &iface.Position2DData{Stall: 1})
			}
		}
	}
}

func TestSilentRobotIsAwayAndCanBeStopped(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		socket, err := rig.Of(t).Listen("127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		base := &mutableBase{}
		served, err := server.New(server.Config{Listener: socket, Drivers: []server.Driver{base}})
		if err != nil {
			t.Fatal(err)
		}
		var serving sync.WaitGroup
		serving.Go(func() { _ = served.Run(t.Context()) })
		t.Cleanup(serving.Wait)
		b := brokertest.BareBroker(t, func(c *config.Config) {
			quickHeartbeat(c)
			c.Players = []config.Player{{Address: socket.Addr().String(), Robot: "r0"}}
		})
		brokertest.Until(t, "the period is known", func() bool { return brokertest.RobotsNow(t, b)["r0"].Readings > 20 })
		c := brokertest.PlainHello(t, b.WebSocketURL())
		c.Watch("stall", "position.stall", `"trigger":"change"`)
		c.Expect("notify", `"state":true`)
		robotIs := func(state string) {
			t.Helper()
			for m := ""; !strings.Contains(m, `"state":"`+state+`"`) || strings.Contains(m, `"device"`); {
				m = c.Expect("robot")
			}
			if got := brokertest.RobotsNow(t, b)["r0"]; got.State != state || strings.Contains(got.Error, "silent") != (state == "away") {
				t.Fatalf("listed as %s (%s), want %s", got.State, got.Error, state)
			}
		}

		base.muted.Store(true)
		c.Expect("notify", `"state":false,"blind":true`)
		robotIs("away")
		before := base.commands.Load()
		c.Say(`{"op":"command","id":"c","robot":"r0","name":"stop"}`)
		c.Expect("reply", `"ok":true`)
		brokertest.Until(t, "the stop arrives", func() bool { return base.commands.Load() > before })

		base.muted.Store(false)
		robotIs("up")
		c.Expect("notify", `"state":true`)

		base.muted.Store(true)
		robotIs("away")
		c.Heat("r0", 41)
		robotIs("up")
	})
}
