//go:build unix

package mainjob

import (
	"testing"
	"time"

	"callboard/internal/testing/rig"
)

const passesOnlyTrial1 = `(?s)^1 pass [^\n]*trial 1\)\n.*fail [^\n]*trial 2\)\n`

func TestADirectRecordingOfTheSimulatorHasTrials(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := serveWall(t)
		direct := []string{"--player", "r0=" + b.addresses[0], "--player", "r1=" + b.addresses[1]}
		ends := []func() []string{b.record("direct.mcap", direct...), b.record("direct.log", direct...), b.record("broker.mcap", "--broker", b.URL)}
		for _, speed := range []string{"0.2", "0.02"} {
			b.send("*", "reset")
			b.send("*", "velocity", speed, "0", "0")
			time.Sleep(3 * time.Second)
		}
		for _, end := range ends {
			expectQuery(t, end(), "--eventually position.speed>0.1", passesOnlyTrial1)
		}
	})
}

func TestACARMENLogWithoutScansHasTrials(t *testing.T) {
	expectQuery(t, []string{"testdata/two-runs.clf"}, "--eventually position.x>2", passesOnlyTrial1)
}
