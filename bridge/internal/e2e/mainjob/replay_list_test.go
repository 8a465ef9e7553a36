package mainjob

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/recording/replay"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"

	"github.com/gorilla/websocket"
)

const listedRobots, listedSteps = 3, 30

func listedConvoy(t *testing.T) []replay.Source {
	return []replay.Source{brokertest.Recorded(t, "convoy.log", convoyLog(t, listedRobots, listedSteps))}
}

// listReplay asks for the list, and skips all other messages.
func listReplay(t *testing.T, ws *websocket.Conn) protocol.Replay {
	t.Helper()
	if err := ws.WriteJSON(protocol.List{Op: protocol.OpList, ID: "list", What: protocol.ListReplay}); err != nil {
		t.Fatal(err)
	}
	for {
		var m struct {
			ID     string
			OK     bool
			Result json.RawMessage
		}
		if err := ws.SetReadDeadline(time.Now().Add(brokertest.Patience)); err != nil {
			t.Fatal(err)
		}
		if err := ws.ReadJSON(&m); err != nil {
			t.Fatal(err)
		}
		if m.ID != "list" {
			continue
		}
		var listed protocol.Replay
		if err := json.Unmarshal(m.Result, &listed); err != nil || !m.OK {
			t.Fatalf("the list has failed: %+v, %v", m, err)
		}
		return listed
	}
}

func awaitReplayState(t *testing.T, ws *websocket.Conn, state string) (listed protocol.Replay) {
	t.Helper()
	brokertest.Until(t, "the replay is "+state, func() bool {
		listed = listReplay(t, ws)
		return listed.State == state
	})
	return listed
}

func subscribeRaw(t *testing.T, b *bridge.Bridge, client, options string) *websocket.Conn {
	ws := raw(t, b)
	hello := `{"op":"hello"}`
	if client != "" {
		hello = fmt.Sprintf(`{"op":"hello","client":%q}`, client)
	}
	say(t, ws, hello)
	say(t, ws, `{"op":"subscribe","id":"a",`+options+`}`)
	return ws
}

func sumOfLast(listed protocol.Replay) (sum uint64) {
	for _, last := range listed.Last {
		sum += last
	}
	return sum
}

func TestReplayEndsWithTheLastNumbers(t *testing.T) {
	const readings = `"condition":"position.x >= 0"`
	for name, c := range map[string]struct {
		edge    int
		client  string
		speed   float64
		options string
	}{
		"full speed":         {client: "c", options: readings},
		"a fixed speed":      {client: "c", speed: 5, options: readings},
		"another broker":     {edge: 1, client: "c", options: readings},
		"anonymous":          {edge: 1, options: readings},
		"ticks":              {client: "c", options: `"condition":"nearest.distance < 1.001"`},
		"ticks at speed 100": {client: "c", speed: 100, options: `"condition":"nearest.distance < 1.001"`},
		"held matches":       {client: "c", options: readings + `,"select":{"d":"nearest.distance"}`},
	} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				playback, addresses := serveReplay(t, replay.Config{Sources: listedConvoy(t), Speed: c.speed, Paused: true})
				edge := smallInboxBrokers(t, addresses, func() {})[c.edge]
				awaitReplayState(t, subscribeRaw(t, edge, "", `"condition":"position.x < 1"`), protocol.ReplayPlaying)
				ws := subscribeRaw(t, edge, c.client, c.options)
				time.Sleep(3 * time.Second)
				if listed := listReplay(t, ws); listed.State != protocol.ReplayPlaying {
					t.Fatalf("a paused replay is listed as %+v", listed)
				}
				playback.Play(true)
				if listed := awaitReplayState(t, ws, protocol.ReplayEnded); sumOfLast(listed) != listedRobots*listedSteps {
					t.Errorf("got %+v, expected %d notifications", listed, listedRobots*listedSteps)
				}
				playback.Seek(0)
				awaitReplayState(t, ws, protocol.ReplayPlaying)
			})
		})
	}
}

func TestLoopingReplayNeverEnds(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		playback, addresses := serveReplay(t, replay.Config{Sources: listedConvoy(t), Speed: 10, Loop: true})
		ws := subscribeRaw(t, smallInboxBrokers(t, addresses, func() {})[0], "c", `"condition":"false"`)
		brokertest.Until(t, "three passes have been played", func() bool {
			if listed := listReplay(t, ws); listed.State != protocol.ReplayPlaying && listed.State != protocol.ReplayNone {
				t.Fatalf("got %+v", listed)
			}
			return playback.Progress().Messages > 3*listedRobots*listedSteps
		})
	})
}

func TestReplayStateOutlastsItsConnection(t *testing.T) {
	for _, state := range []string{protocol.ReplayPlaying, protocol.ReplayEnded} {
		t.Run(state, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				_, addresses := serveReplay(t, replay.Config{Sources: listedConvoy(t), Paused: state == protocol.ReplayPlaying})
				mayDial := make(chan struct{}, 1)
				dialed := make(chan net.Conn, 1)
				b := startWith(t, bridge.Config{Dial: func(ctx context.Context, address string) (net.Conn, error) {
					select {
					case <-mayDial:
					case <-ctx.Done():
						return nil, ctx.Err()
					}
					conn, err := rig.Of(t).Dial(ctx, address)
					dialed <- conn
					return conn, err
				}}, config.Player{Address: addresses[0], Robot: "r0"})
				ws := subscribeRaw(t, b, "c", `"condition":"false"`)
				if listed := listReplay(t, ws); listed.State != protocol.ReplayNone {
					t.Fatalf("before the connection, got %+v", listed)
				}
				mayDial <- struct{}{}
				awaitReplayState(t, ws, state)
				(<-dialed).Close()
				time.Sleep(5 * time.Second)
				if listed := listReplay(t, ws); listed.State != state {
					t.Errorf("after the connection, got %+v", listed)
				}
			})
		})
	}
}

func TestSimulatedRobotIsLive(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		awaitReplayState(t, subscribeRaw(t, brokertest.Simulated(t, nil, "r0"), "c", `"condition":"false"`), protocol.ReplayLive)
	})
}
