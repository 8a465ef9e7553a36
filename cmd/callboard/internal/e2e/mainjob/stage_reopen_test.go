//go:build unix

package mainjob

import (
	"fmt"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

// A model that is opened in the step in which it was closed gets a second update, for good.
func TestReturningToStageDuplicatesNoReading(t *testing.T) {
	type fixture struct {
		*commandtest.ReloadRig
		stage  *fakeStage
		broker commandtest.RunningCommand
	}
	stop := func(f fixture) {
		f.Must(f.broker.Signal(syscall.SIGTERM))
		commandtest.AwaitExit(f.broker)
	}
	for name, leaveAndReturn := range map[string]func(fixture){
		"reload": func(f fixture) {
			f.WriteFile("stage.toml", f.stage.server.Table("r0")+"max_speed = 0.5\n")
			f.Must(f.broker.Signal(syscall.SIGHUP))
		},
		"reconnect": func(f fixture) {
			f.stage.server.Cable.Unplug()
			f.stage.server.Cable.Plug()
		},
		"restart": func(f fixture) {
			stop(f)
			startBroker(f.ReloadRig, f.stage)
		},
		"record": func(f fixture) {
			stop(f)
			f.Start("record", "-o", filepath.Join(f.TempDir(), "run.mcap"), "--player", "r0="+f.stage.server.Address)
		},
	} {
		for _, stepTime := range []time.Duration{time.Second / 10, time.Second} {
			t.Run(fmt.Sprint(name, " with steps of ", stepTime), func(t *testing.T) {
				rig.Simulate(t, func(t *testing.T) {
					r := commandtest.NewReloadRig(t)
					stage := newFakeStage(t, stepTime)
					broker, _, _ := serveStage(r, stage, "")
					stage.awaitReadings(3)
					openedAt := stage.OpenedAt()
					leaveAndReturn(fixture{r, stage, broker})
					rig.Of(t).Until("the model is reopened", func() bool { return stage.OpenedAt().After(openedAt) })
					stage.awaitReadings(3)
					stage.requireOneUpdatePerStep(t)
				})
			})
		}
	}
}
