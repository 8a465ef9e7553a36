//go:build unix

package mainjob

import (
	"context"
	"encoding/json"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	callboard "callboard/clients/go"
	"callboard/internal/longlock"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/sim/simtest"
	"callboard/subscribe/protocol"
)

const countSamples = "count_over(position.x > -1000, 3600)"

// counting numbers its notifications by the length of its history.
var counting = protocol.Subscription{ID: "a", Condition: countSamples + " > 0", Select: map[string]string{"n": countSamples}}

// counted returns a function that checks that notifications count up from 1.
func counted(t *testing.T) func(*callboard.Notification) {
	want := 0
	return func(n *callboard.Notification) {
		t.Helper()
		var got struct{ N int }
		if want++; json.Unmarshal(n.Subscriptions[0].Values, &got) != nil || got.N != want {
			t.Fatalf("the history is %s, want %d samples", n.Subscriptions[0].Values, want)
		}
	}
}

func TestHistorySurvivesRoamAbsenceAndUpdate(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		brokers := brokertest.Row(t, 3, map[int]config.Player{1: {Address: simtest.Wander(rig.Of(t), 5, "r0")[0], Robot: "r0"}})
		ctx, cancel := context.WithTimeout(t.Context(), 3*brokertest.Patience)
		defer cancel()
		var network longlock.Mutex // held while the client is absent
		var conn net.Conn
		c, err := rig.Of(t).Connect(ctx, callboard.Config{Brokers: []string{brokers[0].WebSocketURL()}, Dial: func(_ context.Context, kind, address string) (_ net.Conn, err error) {
			network.Lock()
			defer network.Unlock()
			conn, err = rig.Of(t).Dial(t.Context(), address)
			return conn, err
		}})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		brokertest.Subscribe(t, c, counting)
		h := &brokertest.Program{T: t, C: c, Each: counted(t)}
		for i, to := range []int{2, 1, 0} {
			h.More(ctx, 5)
			if err := c.Move(ctx, brokers[to].WebSocketURL()); err != nil {
				t.Fatal(err)
			}
			h.More(ctx, 5)
			interval := float64(i+1) / 1000
			if _, err := c.Update(ctx, protocol.Update{ID: "a", MinInterval: &interval}); err != nil {
				t.Fatal(err)
			}
		}
		func() {
			network.Lock()
			defer network.Unlock()
			conn.Close()
			other := brokertest.Attach(t, brokers[0])
			brokertest.Subscribe(t, other, counting)
			(&brokertest.Program{T: t, C: other, Each: counted(t)}).More(ctx, 10)
		}()
		h.More(ctx, 50)
	})
}

// After the first takeover, the standby has restarted and needs the active's history.
func TestHistorySurvivesTakeover(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		w := brokertest.NewTwins(t, true)
		ctx, cancel := context.WithTimeout(t.Context(), 4*brokertest.Patience)
		defer cancel()
		w.AwaitSync()
		urls := []string{w.Sides[0].WebSocketURL(), w.Sides[1].WebSocketURL()}
		c, err := rig.Of(t).Connect(ctx, callboard.Config{Brokers: urls, BackoffMax: 200 * time.Millisecond, Choose: func(current string, _ []callboard.Broker) []string {
			if current != "" {
				return []string{current}
			}
			return urls
		}})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		brokertest.Subscribe(t, c, counting)
		h := &brokertest.Program{T: t, C: c, Each: counted(t)}
		for i, way := range []string{"killed", "switched", "killed"} {
			active := w.AwaitSync()
			w.AwaitAligned(1 - active)
			interval := float64(i+1) / 1000
			if _, err := c.Update(ctx, protocol.Update{ID: "a", MinInterval: &interval}); err != nil {
				t.Fatal(err)
			}
			h.More(ctx, 10)
			mend := w.Lose(way, active)
			if !h.At(ctx, urls[1-active], brokertest.Patience) {
				t.Fatalf("%s: the standby did not take over", way)
			}
			h.More(ctx, 50)
			mend()
		}
	})
}

// Each window fits by itself, but together they outgrow the broker's limit.
func TestHistoryTooCostlyAtRunTime(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		settings := config.Default()
		settings.Broker.Listen, settings.Broker.Data, settings.Limits.Memory = "127.0.0.1:0", t.TempDir(), 16<<20
		settings.Players = []config.Player{{Address: simtest.Wander(rig.Of(t), 20.0/brokertest.Slowdown, "r0")[0], Robot: "r0"}}
		// On a busy machine a live broker would skip this client, which empties its windows.
		c := brokertest.Attach(t, brokertest.StartAs(t, bridge.Config{Config: settings, Recorded: true}))
		for i := range 40 {
			brokertest.Subscribe(t, c, protocol.Subscription{ID: strconv.Itoa(i), Condition: strings.Repeat("moved(100) + ", 30) + "1 < 0"})
		}
		for deadline := time.After(brokertest.Patience); ; {
			select {
			case e := <-c.Events():
				if f, ok := e.(*callboard.Failure); ok {
					if f.Code != protocol.TooCostly {
						t.Fatalf("%+v", f)
					}
					return
				}
			case <-deadline:
				t.Fatal("no error was reported")
			}
		}
	})
}

// A query skips the devices that it does not need. Adding `false` makes it read them all.
func TestHistoryInQueryThatSkipsDevices(t *testing.T) {
	names, _ := filepath.Glob("../../../../testdata/logs/*.log")
	for _, s := range []protocol.Subscription{
		{Condition: "age(power) > 1"},
		{Condition: "moved(1) > 0.01"},
		{Condition: "position.speed >= 0", Select: map[string]string{"n": "count_over(true, 1)"}},
		{Condition: "position.speed >= 0", Select: map[string]string{"n": "age(laser)"}},
		{Condition: "position.speed >= 0", Select: map[string]string{"n": "avg_over(laser.min, 1)"}},
	} {
		s.ID = "a"
		total := 0
		for _, name := range names {
			content, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			file := brokertest.Recorded(t, name, content).File
			got, n, _ := queried(t, file, []protocol.Subscription{s})
			want, _, _ := queried(t, file, []protocol.Subscription{s, {ID: "b", Condition: "false"}})
			if total += n; !reflect.DeepEqual(got, want) {
				t.Errorf("%s: %s %v depends on which devices are read", name, s.Condition, s.Select)
			}
		}
		if total == 0 {
			t.Errorf("%s matches nothing", s.Condition)
		}
	}
}
