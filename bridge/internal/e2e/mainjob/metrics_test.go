package mainjob

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/internal/metric/metrictest"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player/playertest"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
)

// TestMetrics: what operators build upon (names, types, labels, help) is as
// testdata/metrics.txt has it, and two brokers in a process count for
// themselves.
func TestMetrics(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		names := []string{`r"0`, `r"1`}
		start := func(players ...config.Player) *bridge.Bridge {
			c := config.Default()
			c.Broker.ID, c.Broker.Listen, c.Broker.Data, c.Gateway.Listen = "b1", "127.0.0.1:0", t.TempDir(), "127.0.0.1:0"
			c.Players = players
			return brokertest.StartAs(t, bridge.Config{Config: c})
		}
		ranger, err := playertest.Load("../../../../testdata/captures", "c_ranger_push")
		if err != nil {
			t.Fatal(err)
		}
		busy := start(
			config.Player{Address: playertest.Fake(rig.Of(t), playertest.Good).Addr(), Robot: names[0]},
			config.Player{Address: playertest.Play(rig.Of(t), ranger, playertest.Options{Open: opened(ranger)}).Addr(), Robot: names[1]})
		idle := start()

		c := brokertest.Attach(t, busy)
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "a", Condition: "position.x >= 0"})
		brokertest.Flows(t, c, names[0], 3)
		if _, err := c.Subscribe(context.Background(), protocol.Subscription{ID: "b", Condition: "1 +"}); err == nil {
			t.Error("a condition that ends too early was taken")
		}
		c.Close()
		foreign, err := http.NewRequest("GET", busy.URL()+"/metrics", nil)
		if err != nil {
			t.Fatal(err)
		}
		foreign.Host = "robots.example"
		if response, err := rig.Of(t).HTTP().Do(foreign); err != nil || response.StatusCode != 403 {
			t.Errorf("a foreign host's request: %v %v", response, err)
		} else {
			response.Body.Close()
		}

		var families []metrictest.Family
		brokertest.Until(t, "what comes by itself", func() bool {
			families = brokertest.Scrape(t, busy)
			return brokertest.Sum(families, "callboard_push_closed_total") > 0 && brokertest.Sum(families, "callboard_robots_messages_skipped_total") > 0
		})
		var got strings.Builder
		for _, f := range families {
			if f.Type != "untyped" { // not Go's and the process's
				fmt.Fprintf(&got, "%s %s {%s} %s\n", f.Name, f.Type, strings.Join(f.Labels, ","), f.Help)
			}
			for _, s := range f.Samples {
				if name, ok := s.Labels["robot"]; ok && !slices.Contains(names, name) {
					t.Errorf("%s is of robot %q", s.Name, name)
				}
			}
		}
		want, err := os.ReadFile("../../../testdata/metrics.txt")
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(string(want), got.String()); diff != "" {
			t.Errorf("-want +got:\n%s", diff)
		}
		others := brokertest.Scrape(t, idle)
		for _, name := range []string{
			"callboard_overlay_readings_total", "callboard_push_messages_received_total", "callboard_push_notifications_total",
			"callboard_push_delivery_seconds_count", "callboard_push_refused_total", "callboard_robots_readings_total",
		} {
			if brokertest.Sum(families, name) == 0 || brokertest.Sum(others, name) != 0 {
				t.Errorf("%s: %v, and %v at the idle broker", name, brokertest.Sum(families, name), brokertest.Sum(others, name))
			}
		}
	})
}
