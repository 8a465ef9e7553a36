package bridge_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// BenchmarkRestartWithAbsentClients times a broker's start until a new client has its first reading.
// Each absent client has 100 change subscriptions to 100 robots.
func BenchmarkRestartWithAbsentClients(b *testing.B) {
	for _, clients := range []int{0, 20} {
		b.Run(fmt.Sprint("clients=", clients), func(b *testing.B) { benchmarkRestart(b, clients) })
	}
}

func benchmarkRestart(b *testing.B, clients int) {
	const robots = 100
	r := rig.Of(b)
	tables := "[limits]\nmemory = \"4GB\"\n"
	var specs []string
	var lasers []*brokertest.Lasers
	for i := range robots {
		laser := &brokertest.Lasers{}
		lasers = append(lasers, laser)
		tables += r.Player(laser).Table(fmt.Sprint("r", i))
		specs = append(specs, fmt.Sprintf(`{"id":"s%d","condition":"laser.min < %d","trigger":"change"}`, i, 100+i))
	}
	r.Go(func(ctx context.Context) error { return scanFiveTimesASecond(ctx, lasers) })
	file := r.Configure("b1", tables)
	start := func() (*bridge.Bridge, func()) {
		settings, problems := config.Load(file, func(*config.Config) {})
		r.Must(problems.Err())
		broker, err := r.NewBridge(bridge.Config{Config: settings})
		r.Must(err)
		return broker, r.Go(broker.Run)
	}

	broker, stop := start()
	r.Until("all robots are up", func() bool { return r.RobotsUp(broker.URL()) == robots })
	for i := range clients {
		helloUntilNotified(r, broker, fmt.Sprintf(`"client":"c%d","subscriptions":[%s]`, i, strings.Join(specs, ",")))
	}
	for b.Loop() {
		b.StopTimer()
		stop()
		b.StartTimer()
		broker, stop = start()
		helloUntilNotified(r, broker, `"subscriptions":[{"id":"scan","robots":["r0"],"condition":"laser.min < 100"}]`)
	}
	stop()
}

func scanFiveTimesASecond(ctx context.Context, lasers []*brokertest.Lasers) error {
	began := time.Now()
	for ticks := time.Tick(200 * time.Millisecond); ctx.Err() == nil; <-ticks {
		for _, laser := range lasers {
			laser.Scan(time.Since(began).Seconds(), 1, 2, 3)
		}
	}
	return nil
}

// helloUntilNotified sends a hello with some fields, and disconnects after the first notification.
func helloUntilNotified(r *rig.Rig, broker *bridge.Bridge, fields string) {
	ws, _, err := r.WebSocket().Dial(broker.WebSocketURL(), nil)
	r.Must(err)
	defer ws.Close()
	r.Must(ws.SetReadDeadline(time.Now().Add(time.Minute)))
	r.Must(ws.WriteMessage(websocket.TextMessage, []byte(`{"op":"hello",`+fields+`}`)))
	for {
		var message struct{ Op, Message string }
		r.Must(ws.ReadJSON(&message))
		switch message.Op {
		case "notify":
			return
		case "error":
			r.Fatal(message.Message)
		}
	}
}
