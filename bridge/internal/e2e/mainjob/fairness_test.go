package mainjob

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/node"
	"callboard/bridge/recording/replay"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/playerlog"
	"callboard/subscribe/protocol"
)

func TestTheCostliestClientIsSkipped(t *testing.T) {
	for edge, name := range []string{"at the robot's broker", "at another broker"} {
		t.Run(name, func(t *testing.T) {
			near := brokertest.NewPuppets(t, "r0")
			brokers, _ := brokertest.Spread(t, "one", near, brokertest.NewPuppets(t, "r1"))
			beams := brokertest.KeepScanningWith(t, near)
			modest := brokertest.DialAs(t, "modest", brokers[edge].WebSocketURL())
			greedy := brokertest.DialAs(t, "greedy", brokers[edge].WebSocketURL())
			brokertest.SubscribeCostly(t, greedy)
			for _, c := range []*callboard.Client{modest, greedy} {
				brokertest.Subscribe(t, c, brokertest.SeesWall)
				brokertest.AwaitState(t, c, true)
			}

			beams.Store(int32(brokertest.OverloadBeams(t)))
			var gap, overflow, ended bool
			brokertest.AwaitEvent(t, greedy, func(e callboard.Event) bool {
				switch e := e.(type) {
				case *callboard.Gap:
					gap = e.Why == "overflow"
				case *callboard.Robot:
					overflow = overflow || e.Robot.Robot == "r0" && e.State == protocol.RobotOverflow
				case *callboard.Notification:
					ended = ended || !*e.Subscriptions[0].State && e.Subscriptions[0].Blind
				}
				return gap && overflow && ended
			})
			brokertest.AwaitBlind(t, greedy, "wall", "[r0] the evaluation failed: matching fell behind, so this client is skipped")
			listed := brokertest.APIList[node.Broker](t, brokers[0].URL(), "brokers")[0].Skipped
			if len(listed) != 1 || listed[0].Client != "greedy" {
				t.Errorf("the broker lists %+v as skipped", listed)
			}
			if families := brokertest.Scrape(t, brokers[0]); brokertest.Sum(families, "callboard_client_skips_total") == 0 || !strings.Contains(fmt.Sprint(families), "greedy") {
				t.Error("no metric names the client")
			}

			beams.Store(3)
			brokertest.AwaitBlind(t, greedy, "wall")
			brokertest.Subscribe(t, modest, protocol.Subscription{ID: "last", Condition: "laser.count == 3", Robots: []string{"r0"}})
			var states []string
			wasSilent := false // as a stalled machine makes a laser, which ends its states
			brokertest.AwaitEvent(t, modest, func(e callboard.Event) bool {
				switch e := e.(type) {
				case *callboard.Gap:
					t.Errorf("the other client got %+v", e)
				case *callboard.Robot:
					wasSilent = wasSilent || e.State == protocol.RobotAway
					if e.State == protocol.RobotOverflow {
						t.Errorf("the other client got %+v", e)
					}
				case *callboard.Blind:
					if strings.Contains(fmt.Sprint(e.Causes), "skipped") {
						t.Errorf("the other client got %+v", e)
					}
				case *callboard.Notification:
					if e.Subscriptions[0].ID == "wall" {
						states = append(states, string(e.Raw))
					}
					return e.Subscriptions[0].ID == "last"
				}
				return false
			})
			if len(states) > 0 && !wasSilent {
				t.Errorf("the other client got %q", states)
			}
		})
	}
}

func TestAReplayWaitsForACostlyClient(t *testing.T) {
	const beams = 1000 // a log's lines are too short for an overload in one scan
	scans := max(12, 3*brokertest.OverloadBeams(t)/beams)
	var text bytes.Buffer
	w, err := playerlog.NewWriter(playerlog.WriterConfig{W: &text})
	if err != nil {
		t.Fatal(err)
	}
	for i := range scans {
		h := player.Header{Addr: player.Addr{Robot: 6665, Interf: player.InterfaceLaser}, Type: player.Data, Subtype: 1, Timestamp: float64(i) / 10}
		if err := w.Write(h, brokertest.ScanOf(beams)); err != nil {
			t.Fatal(err)
		}
	}
	_, addresses := serveReplay(t, replay.Config{Sources: []replay.Source{brokertest.Recorded(t, "a.log", text.Bytes())}})
	gate := make(chan struct{})
	b := startWith(t, bridge.Config{Dial: func(ctx context.Context, address string) (net.Conn, error) {
		select {
		case <-gate:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}}, config.Player{Address: addresses[0], Robot: "r0"})
	brokertest.Subscribe(t, brokertest.DialAs(t, "modest", b.WebSocketURL()), brokertest.SeesWall)
	greedy := brokertest.DialAs(t, "greedy", b.WebSocketURL())
	brokertest.SubscribeCostly(t, greedy)
	brokertest.Subscribe(t, greedy, protocol.Subscription{ID: "all", Condition: "laser.min < 5"})
	close(gate)
	got := 0
	brokertest.AwaitEvent(t, greedy, func(e callboard.Event) bool {
		switch e.(type) {
		case *callboard.Gap:
			t.Fatalf("a gap after %d scans", got)
		case *callboard.Notification:
			got++
		}
		return got == scans
	})
}

func TestRulesAndStopsBesideACostlyClient(t *testing.T) {
	base := brokertest.NewScanningBase(t)
	var scan atomic.Pointer[iface.LaserData]
	scan.Store(brokertest.ScanOf(3))
	brokertest.KeepScanning(t, func(float64) {
		base.Pub.Publish(player.Addr{Interf: player.InterfaceLaser}, 1, float64(time.Now().UnixMicro())/1e6, scan.Load())
	})
	b := base.Broker("b", func(c *config.Config) {
		c.Players = []config.Player{{Address: base.Address, Robot: "r0"}}
		c.Rules = brokertest.NearRule(0.25)
		c.Rules[0].Blind = config.BlindIgnore // only the wall may slow the robot
	})
	operator := base.Client(b)
	brokertest.AwaitRule(t, b.URL(), "near", "clear")
	greedy := brokertest.DialAs(t, "greedy", b.WebSocketURL())
	brokertest.SubscribeCostly(t, greedy)
	_, err := operator.Command(t.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5, 0, 0}})
	base.Must(err)
	base.Gets(0.5)

	beams := brokertest.OverloadBeams(t)
	scan.Store(brokertest.ScanOf(beams))
	for range 2 { // the second skip ends an attempt to resume
		brokertest.AwaitEvent(t, greedy, func(g *callboard.Gap) bool { return g.Why == "overflow" })
	}
	wall := brokertest.ScanOf(beams)
	wall.Ranges[beams/2] = 0.5
	scan.Store(wall)
	base.Gets(0.25)
	_, err = operator.Command(t.Context(), callboard.Command{Robot: "r0", Name: "stop"})
	base.Must(err)
	base.Gets(0)
}
