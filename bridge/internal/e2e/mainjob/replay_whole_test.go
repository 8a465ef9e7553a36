package mainjob

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/recording/replay"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/playerlog"
	"callboard/subscribe/protocol"
)

// convoyLog records robots that keep exactly 1 m apart, so a stale pose changes a distance.
func convoyLog(t *testing.T, robots, steps int) []byte {
	var text bytes.Buffer
	w, err := playerlog.NewWriter(playerlog.WriterConfig{W: &text})
	if err != nil {
		t.Fatal(err)
	}
	for step := range steps {
		for robot := range robots {
			device := player.Addr{Robot: uint32(6665 + robot), Interf: player.InterfacePosition2D}
			h := player.Header{Addr: device, Type: player.Data, Subtype: 1, Timestamp: float64(step+1) / 10}
			state := iface.Position2DData{Pos: iface.Pose2D{Px: float64(step) / 10, Py: float64(robot)}, Vel: iface.Pose2D{Px: 1}}
			if err := w.Write(h, &state); err != nil {
				t.Fatal(err)
			}
		}
	}
	return text.Bytes()
}

// stallLog is a log that calls itself when the client "slow" is reported to hold up a replay.
type stallLog func()

func (reported stallLog) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("a replay is waiting")) && bytes.Contains(line, []byte("clients=[slow]")) {
		reported()
	}
	return len(line), nil
}

// smallInboxBrokers links two brokers, of which the first reads the addresses.
func smallInboxBrokers(t *testing.T, addresses []string, log stallLog) []*bridge.Bridge {
	links := []string{rig.Of(t).FreeAddress(), rig.Of(t).FreeAddress()}
	var brokers []*bridge.Bridge
	for i, link := range links {
		c := config.Default()
		c.Broker.ID = fmt.Sprint("b", i)
		c.Broker.Listen = "127.0.0.1:0"
		c.Broker.Links = link
		c.Broker.Data = t.TempDir()
		c.Broker.Heartbeat = 0.5
		c.Registry.Broker = "b0"
		c.Limits.Inbox.Count = 400
		c.Neighbours = []config.Neighbour{{ID: fmt.Sprint("b", 1-i), Address: links[1-i]}}
		if i == 0 {
			for n, address := range addresses {
				c.Players = append(c.Players, config.Player{Address: address, Robot: fmt.Sprint("r", n)})
			}
		}
		brokers = append(brokers, brokertest.StartAs(t, bridge.Config{Config: c, Logger: slog.New(slog.NewTextHandler(log, nil))}))
	}
	return brokers
}

func TestWholeReplayReachesAStalledSubscriber(t *testing.T) {
	const robots, steps = 6, 250
	for name, c := range map[string]struct {
		edge      int
		condition string
		publishes bool
	}{
		"readings at another broker":  {edge: 1, condition: "position.x >= 0"},
		"ticks at the robots' broker": {condition: "nearest.distance < 1.001 && fleet_min(position.speed) > 0"},
		"ticks beside a publisher":    {condition: "nearest.distance < 1.001", publishes: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rig.Simulate(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				convoy := brokertest.Recorded(t, "convoy.log", convoyLog(t, robots, steps))
				playback, addresses := serveReplay(t, replay.Config{Sources: []replay.Source{convoy}, Paused: true, Settle: 5 * time.Second})
				stalled, reportStall := context.WithCancel(ctx)
				defer reportStall()
				brokers := smallInboxBrokers(t, addresses, stallLog(reportStall))
				operator := brokertest.Attach(t, brokers[1])
				brokertest.Until(t, "the other broker reaches the paused replay", func() bool {
					state, err := operator.Command(ctx, callboard.Command{Robot: "r0", Name: "get_paused"})
					return err == nil && string(state) == `{"paused":true}`
				})
				pause := func(state string) {
					if _, err := operator.Command(ctx, callboard.Command{Robot: "r3", Name: "pause", Args: []any{state}, TTL: 30}); err != nil {
						t.Fatalf("pause %s: %v", state, err)
					}
				}
				slow, err := rig.Of(t).Connect(ctx, callboard.Config{Brokers: []string{brokers[c.edge].WebSocketURL()}, Client: "slow"})
				if err != nil {
					t.Fatal(err)
				}
				defer slow.Close()
				slow.Events() // a client that never listens delays nobody
				brokertest.Subscribe(t, slow, protocol.Subscription{ID: "a", Condition: c.condition})
				if c.publishes {
					door := callboard.Reading{Robot: "door", Fields: map[string]any{"open": true}}
					if err := brokertest.Attach(t, brokers[0]).Publish(ctx, door); err != nil {
						t.Fatal(err)
					}
				}

				pause("off")
				<-stalled.Done()
				pause("on")
				if progress := playback.Progress(); progress.Playing || progress.Ended {
					t.Fatalf("expected a paused replay, got %+v", progress)
				}
				pause("off")

				counts := map[string]int{}
				for range robots * steps {
					n := brokertest.Notified(t, slow)
					counts[n.Robot]++
					if want := float64(counts[n.Robot]) / 10; n.Time != want {
						t.Fatalf("%s: got the time %v, expected %v", n.Robot, n.Time, want)
					}
				}
			})
		})
	}
}
