package bridge_test

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/playerlog"
	"callboard/player/replay"
	"callboard/subscribe/protocol"
)

// overloadBeams is the length of a scan on which subscribeCostly's conditions take far too long.
const overloadBeams = 10_000

func scanOf(beams int) *iface.LaserData {
	return &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 2 / float32(beams-1), MaxRange: 8, Ranges: slices.Repeat([]float32{2}, beams)}
}

// subscribeCostly makes subscriptions that share no work, and never match.
func subscribeCostly(t *testing.T, c *callboard.Client, count int) {
	t.Helper()
	for i := range count {
		condition := fmt.Sprintf("mean(filter(laser.ranges, sqrt(#) * # < %d)) < 0.01", 10+i)
		subscribe(t, c, protocol.Subscription{ID: fmt.Sprint("costly", i), Condition: condition})
	}
}

// keepScanningWith returns the number of beams that a server's first robot sends, at first 3.
func keepScanningWith(t *testing.T, p *puppets) *atomic.Int32 {
	beams := new(atomic.Int32)
	beams.Store(3)
	keepScanning(t, func(at float64) {
		p.pub.Publish(player.Addr{Interf: player.InterfaceLaser}, 1, at, scanOf(int(beams.Load())))
	})
	return beams
}

func dialAs(t *testing.T, id string, urls ...string) *callboard.Client {
	t.Helper()
	c, err := callboard.Dial(t.Context(), callboard.Config{Brokers: urls, Client: id})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func awaitState(t *testing.T, c *callboard.Client, want bool) {
	t.Helper()
	awaitEvent(t, c, func(n *callboard.Notification) bool {
		return n.Subscriptions[0].State != nil && *n.Subscriptions[0].State == want
	})
}

var seesWall = protocol.Subscription{ID: "wall", Condition: "laser.min < 5", Robots: []string{"r0"}, Trigger: protocol.TriggerChange}

func TestTheCostliestClientIsSkipped(t *testing.T) {
	for edge, name := range []string{"at the robot's broker", "at another broker"} {
		t.Run(name, func(t *testing.T) {
			near := newPuppets(t, "r0")
			brokers, _ := spread(t, "one", near, newPuppets(t, "r1"))
			beams := keepScanningWith(t, near)
			modest := dialAs(t, "modest", brokers[edge].WebSocketURL())
			greedy := dialAs(t, "greedy", brokers[edge].WebSocketURL())
			subscribeCostly(t, greedy, 100)
			for _, c := range []*callboard.Client{modest, greedy} {
				subscribe(t, c, seesWall)
				awaitState(t, c, true)
			}

			beams.Store(overloadBeams)
			var gap, overflow, ended bool
			awaitEvent(t, greedy, func(e callboard.Event) bool {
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
			awaitBlind(t, greedy, "wall", "[r0] the evaluation failed: matching fell behind, so this client is skipped")
			listed := apiList[node.Broker](t, brokers[0].URL(), "brokers")[0].Skipped
			if len(listed) != 1 || listed[0].Client != "greedy" {
				t.Errorf("the broker lists %+v as skipped", listed)
			}
			if families := scrape(t, brokers[0]); sum(families, "callboard_client_skips_total") == 0 || !strings.Contains(fmt.Sprint(families), "greedy") {
				t.Error("no metric names the client")
			}

			beams.Store(3)
			awaitBlind(t, greedy, "wall")
			subscribe(t, modest, protocol.Subscription{ID: "last", Condition: "laser.count == 3", Robots: []string{"r0"}})
			var states []string
			wasSilent := false // as a stalled machine makes a laser, which ends its states
			awaitEvent(t, modest, func(e callboard.Event) bool {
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
	const scans = 12
	var text bytes.Buffer
	w, err := playerlog.NewWriter(playerlog.WriterConfig{W: &text})
	if err != nil {
		t.Fatal(err)
	}
	for i := range scans {
		h := player.Header{Addr: player.Addr{Robot: 6665, Interf: player.InterfaceLaser}, Type: player.Data, Subtype: 1, Timestamp: float64(i) / 10}
		if err := w.Write(h, scanOf(1000)); err != nil {
			t.Fatal(err)
		}
	}
	_, addresses := serveReplay(t, replay.Config{Sources: []replay.Source{recorded(t, "a.log", text.Bytes())}})
	gate := make(chan struct{})
	b := startWith(t, bridge.Config{Dial: func(ctx context.Context, address string) (net.Conn, error) {
		select {
		case <-gate:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}}, config.Player{Address: addresses[0], Robot: "r0"})
	subscribe(t, dialAs(t, "modest", b.WebSocketURL()), seesWall)
	greedy := dialAs(t, "greedy", b.WebSocketURL())
	subscribeCostly(t, greedy, 100)
	subscribe(t, greedy, protocol.Subscription{ID: "all", Condition: "laser.min < 5"})
	close(gate)
	got := 0
	awaitEvent(t, greedy, func(e callboard.Event) bool {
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
	base := newScanningBase(t)
	var scan atomic.Pointer[iface.LaserData]
	scan.Store(scanOf(3))
	keepScanning(t, func(at float64) { base.pub.Publish(player.Addr{Interf: player.InterfaceLaser}, 1, at, scan.Load()) })
	b := base.broker("b", func(c *config.Config) {
		c.Players = []config.Player{{Address: base.address, Robot: "r0"}}
		c.Rules = nearRule(0.25)
		c.Rules[0].Blind = config.BlindIgnore // only the wall may slow the robot
	})
	operator := base.client(b)
	awaitRule(t, b.URL(), "near", "clear")
	greedy := dialAs(t, "greedy", b.WebSocketURL())
	subscribeCostly(t, greedy, 100)
	_, err := operator.Command(t.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5, 0, 0}})
	base.must(err)
	base.gets(0.5)

	scan.Store(scanOf(overloadBeams))
	for range 2 { // the second skip ends an attempt to resume
		awaitEvent(t, greedy, func(g *callboard.Gap) bool { return g.Why == "overflow" })
	}
	wall := scanOf(overloadBeams)
	wall.Ranges[overloadBeams/2] = 0.5
	scan.Store(wall)
	base.gets(0.25)
	_, err = operator.Command(t.Context(), callboard.Command{Robot: "r0", Name: "stop"})
	base.must(err)
	base.gets(0)
}
