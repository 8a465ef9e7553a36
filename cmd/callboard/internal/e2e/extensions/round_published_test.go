package extensions

import (
	"log/slog"
	"path/filepath"
	"testing"

	"callboard/bridge/recording/recorder"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/recordings/brokerfeed"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
)

func TestSameAnswersOfPublishedReadings(t *testing.T) {
	asked := []protocol.Subscription{
		{ID: "all", Condition: "time > 0"},
		{ID: "hot", Condition: `custom.heat > 0.5 && custom.mode != ""`, Select: map[string]string{"mode": "custom.mode"}},
	}
	for _, name := range []string{"run.mcap", "run.log"} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				running, output := commandtest.InBackground(t), filepath.Join(t.TempDir(), name)
				b, _ := commandtest.GatedBroker(t, running, nil)
				events, publisher := commandtest.SubscribedTo(t, b, asked), commandtest.SubscribedTo(t, b, nil)
				publish := func(robot, interf string, at float64, fields map[string]any) {
					if err := publisher.Publish(t.Context(), callboard.Reading{Robot: robot, Interface: interf, Time: &at, Fields: fields}); err != nil {
						t.Fatal(err)
					}
				}
				publish("oven", "custom", 0, nil)
				r, err := recorder.New(recorder.Config{Output: output, Source: commandtest.SourceOf(brokerfeed.NewFeed(commandtest.SubscribedTo(t, b, nil), brokerfeed.Subscriptions(output, nil, nil), slog.New(slog.DiscardHandler)))})
				if err != nil {
					t.Fatal(err)
				}
				end := running.Run("recording", r.Run)
				commandtest.Until(t, "the recorder has subscribed", func() bool { return r.Status().Up == 1 })
				for _, at := range []float64{1, 2, 2} {
					publish("oven", "custom", at, map[string]any{"heat": at / 3, "mode": "a 'b'\nü", "on": true})
					publish("cart", "laser", at, map[string]any{"ranges": []float64{1, 2}, "intensities": []float64{3, 4}, "angle_min": -1, "angle_max": 1})
					publish("cart", "sonar", at, map[string]any{"ranges": []float64{2, 1}, "bearings": []float64{0, 1}})
					publish("oven", "sonar", at, map[string]any{"ranges": []float64{2, 1}})
					publish("cart", "position", at, map[string]any{"x": at})
					publish("cart", "power", at, map[string]any{"volts": 12})
				}
				publisher.Close()
				commandtest.Until(t, "all is recorded", func() bool { s := r.Status(); return s.Messages == 18 && s.Up == 0 })
				end()
				live := commandtest.Notifications(t, events, 20)
				if diff := cmp.Diff(live, commandtest.Queried(t, output, asked)); diff != "" {
					t.Errorf("live (-) and query (+):\n%s", diff)
				}
				if diff := cmp.Diff(live, commandtest.ReplayedFor(t, output, asked, len(live))); diff != "" {
					t.Errorf("live (-) and replay (+):\n%s", diff)
				}
			})
		})
	}
}

// The robot is forgotten after each reading, as with callboard publish.
func TestRecordOfBriefPublishers(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		asked := []protocol.Subscription{{ID: "hot", Condition: "custom.heat > 0"}}
		running, output := commandtest.InBackground(t), filepath.Join(t.TempDir(), "run.mcap")
		b, _ := commandtest.GatedBroker(t, running, nil)
		events := commandtest.SubscribedTo(t, b, asked)
		publish := func(c *callboard.Client, robot string, heat int) {
			if err := c.Publish(t.Context(), callboard.Reading{Robot: robot, Fields: map[string]any{"heat": heat}}); err != nil {
				t.Fatal(err)
			}
		}
		publish(events, "probe", 0)
		r, err := recorder.New(recorder.Config{Output: output, Source: commandtest.SourceOf(brokerfeed.NewFeed(commandtest.SubscribedTo(t, b, nil), brokerfeed.Subscriptions(output, nil, nil), slog.New(slog.DiscardHandler)))})
		if err != nil {
			t.Fatal(err)
		}
		end := running.Run("recording", r.Run)
		commandtest.Until(t, "the recorder has subscribed", func() bool { return r.Status().Up == 1 })
		for i := range 3 {
			c := commandtest.SubscribedTo(t, b, nil)
			publish(c, "oven", i+1)
			c.Close()
			commandtest.Until(t, "the robot is recorded as away", func() bool { s := r.Status(); return s.Messages == uint64(i+1) && s.Up == 1 })
		}
		end()
		if diff := cmp.Diff(commandtest.Notifications(t, events, 3), commandtest.ReplayedFor(t, output, asked, 3)); diff != "" {
			t.Errorf("live (-) and replay (+):\n%s", diff)
		}
	})
}
