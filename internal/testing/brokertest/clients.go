package brokertest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge"
	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/internal/testing/systemtest"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

// AwaitBlind waits until a subscription's causes, as "[robots] message", begin with want.
func AwaitBlind(t *testing.T, c *callboard.Client, id string, want ...string) {
	t.Helper()
	is := func() bool {
		return slices.EqualFunc(c.Blind(id), want, func(c callboard.BlindCause, want string) bool {
			return strings.HasPrefix(fmt.Sprint(c.Robots, " ", c.Message), want)
		})
	}
	defer func() {
		if t.Failed() {
			t.Logf("%s is blind for %+v; want %q", id, c.Blind(id), want)
		}
	}()
	if !is() {
		AwaitEvent(t, c, func(*callboard.Blind) bool { return is() })
	}
}

// KeepScanning calls scan every 50 ms, because a laser that stops is silent.
func KeepScanning(t *testing.T, scan func(at float64)) {
	rig.Of(t).Go(func(ctx context.Context) error {
		for began, ticks := time.Now(), time.Tick(scanPeriod); ctx.Err() == nil; <-ticks {
			scan(time.Since(began).Seconds())
		}
		return nil
	})
}

const scanPeriod = 50 * time.Millisecond // of KeepScanning

const (
	Slowdown = systemtest.Slowdown
	Patience = Slowdown * 20 * time.Second
)

// Subscribe asks for a subscription and waits until it is in force.
func Subscribe(t *testing.T, c *callboard.Client, s protocol.Subscription) protocol.Subscribed {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), Patience)
	defer cancel()
	got, err := c.Subscribe(ctx, s)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

// Flows waits for n notifications of a robot; gaps and faults fail the test.
func Flows(t *testing.T, c *callboard.Client, robot string, n int) {
	t.Helper()
	deadline := time.After(Patience)
	for n > 0 {
		select {
		case e, ok := <-c.Events():
			switch e := e.(type) {
			case *callboard.Notification:
				if e.Robot == robot {
					n--
				}
			case *callboard.Gap, *callboard.Fault, *callboard.Failure, *callboard.Detached:
				t.Fatalf("unexpected %T %+v", e, e)
			}
			if !ok {
				t.Fatalf("the client ended: %v", c.Err())
			}
		case <-deadline:
			t.Fatalf("no notification of %s any more, %d missing", robot, n)
		}
	}
}

// robotNow is a robot as /api/robots shows it.
type robotNow struct {
	Robot, State, Error string
	Readings, Lost      uint64
	Skipped             map[string]uint64
}

func RobotsNow(t *testing.T, b *bridge.Bridge) map[string]robotNow {
	t.Helper()
	resp, err := rig.Of(t).HTTP().Get(b.URL() + "/api/robots")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	var all []robotNow
	if err := json.Unmarshal(body, &all); err != nil {
		t.Fatalf("%v in %s", err, body)
	}
	by := map[string]robotNow{}
	for _, r := range all {
		by[r.Robot] = r
	}
	return by
}

func Until(t testing.TB, what string, ok func() bool) {
	t.Helper()
	rig.Of(t).Until(what, ok)
}

// Lasers is a driver that publishes one scan whenever it is told.
type Lasers struct{ publisher server.Publisher }

func (l *Lasers) Devices() []server.DeviceInfo {
	return []server.DeviceInfo{{Interf: player.InterfaceLaser, Driver: "test"}}
}
func (l *Lasers) Attach(p server.Publisher) { l.publisher = p }
func (l *Lasers) Open(player.Addr) error    { return nil }
func (l *Lasers) Close(player.Addr)         {}
func (l *Lasers) Handle(c *server.Call)     { c.Nack(nil) }
func (l *Lasers) Scan(at float64, ranges ...float32) {
	l.publisher.Publish(player.Addr{Interf: player.InterfaceLaser}, iface.DataLaserScan, at, &iface.LaserData{
		MinAngle: -1, MaxAngle: 1, Resolution: 0.5, MaxRange: 8, Ranges: ranges,
	})
}
