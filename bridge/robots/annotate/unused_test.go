package annotate

import (
	"log/slog"
	"strings"
	"testing"

	"callboard/bridge/config"
	"callboard/player"
	"callboard/player/client"
)

func TestUnusedSettingIsLoggedOnce(t *testing.T) {
	var log strings.Builder
	a, err := New(Config{
		Client: client.Config{
			Address: "stage:6665", Logger: slog.New(slog.NewTextHandler(&log, nil)),
			Handler: &stage{seen: map[player.Addr]player.Annotation{}},
			Group:   func(player.Addr) string { return "rover" },
		},
		Robots:     map[string]config.Robot{"rover": {Devices: map[string]config.Device{"laser:1": {Invalid: "free"}}}},
		Simulation: func() (*client.Client, uint16) { return nil, 0 },
		Budget:     &Budget{},
	})
	if err != nil {
		t.Fatal(err)
	}
	for range 2 { // it is never run, so these stand for its connections
		a.Up([]client.Device{{Addr: laser}})
	}
	if n := strings.Count(log.String(), "has no device laser:1"); n != 1 {
		t.Errorf("got %d warnings, want 1:\n%s", n, &log)
	}
}
