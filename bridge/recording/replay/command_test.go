package replay_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/recording/replay"
	"callboard/player"
	"callboard/player/iface"
)

func TestIgnoredCommandsAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		text := logText(t, append(every(6665, 1, 1, 5), every(6666, 1, 1, 5)...)...)
		g := start(t, replay.Config{Sources: []replay.Source{source(t, "run.log", text)}, Speed: 1})
		base := player.Addr{Interf: player.InterfacePosition2D}
		for i, robot := range []string{"port-6665", "port-6666"} {
			r := g.read(i, nil)
			for range 3 {
				if err := r.client.Send(t.Context(), base, iface.CmdPosition2DVel, &iface.Position2DCmdVel{}); err != nil {
					t.Fatal(err)
				}
			}
			passes(time.Second)
			log := g.log.String()
			if strings.Count(log, "ignores commands") != i+1 || !strings.Contains(log, "robot="+robot+" device=position2d:0") {
				t.Fatalf("expected one warning for each commanded device, up to %s; got:\n%s", robot, log)
			}
		}
	})
}
