package brokerfeed

import (
	"context"
	"log/slog"
	"sync"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/recording"
	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/player/iface"

	"github.com/google/go-cmp/cmp"
)

func TestRecordingBeginsWithCurrentEvents(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		c := config.Default()
		c.Broker.ID = "b1"
		c.Broker.Listen = "127.0.0.1:0"
		c.Broker.Data = t.TempDir()
		events := config.Device{Timing: config.Timing{Events: new(true)}}
		c.Robots = map[string]config.Robot{"door": {Published: true, Devices: map[string]config.Device{"custom": events}}}
		c.Complete()
		broker, err := rig.Of(t).NewBridge(bridge.Config{Config: c})
		must(err)
		var running sync.WaitGroup
		defer running.Wait()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		running.Go(func() { _ = broker.Run(ctx) })
		connect := func() *callboard.Client {
			client, err := rig.Of(t).Connect(ctx, callboard.Config{Brokers: []string{broker.WebSocketURL()}})
			must(err)
			return client
		}
		door := connect()
		defer door.Close()
		must(door.Publish(ctx, callboard.Reading{Robot: "door", Fields: map[string]any{"angle": 2, "by": "me", "open": true}}))
		time.Sleep(time.Minute)

		var got [][]iface.CustomField
		limited, stop := context.WithTimeout(ctx, 3*time.Second)
		defer stop()
		feed := NewFeed(connect(), Subscriptions("run.mcap", nil, nil), slog.New(slog.DiscardHandler))
		source := func(ctx context.Context, put func(*recording.Record)) error {
			return feed.RunUntil(ctx, context.WithoutCancel(ctx), put)
		}
		running.Go(func() {
			time.Sleep(time.Second)
			if err := door.Publish(ctx, callboard.Reading{Robot: "door", Fields: map[string]any{"open": false}}); err != nil {
				t.Error(err)
			}
		})
		err = source(limited, func(r *recording.Record) {
			if data, isCustom := r.Payload.(*iface.CustomData); isCustom {
				got = append(got, data.Fields)
				if age := float64(r.Logged.Unix()) - r.Header.Timestamp; age > 1 {
					t.Errorf("a replay would wait for %v s", age)
				}
			}
		})
		want := [][]iface.CustomField{{
			{Name: "angle", Type: iface.CustomNumber, Number: 2},
			{Name: "by", Type: iface.CustomText, Text: "me"},
			{Name: "open", Type: iface.CustomBool, Number: 1},
		}, {{Name: "open", Type: iface.CustomBool}}}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("ended with %v:\n%s", err, diff)
		}
	})
}
