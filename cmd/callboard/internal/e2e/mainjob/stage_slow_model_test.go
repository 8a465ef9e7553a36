//go:build unix

package mainjob

import (
	"fmt"
	"net"
	"syscall"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

func TestReloadsKeepTheRateOfASlowStageModel(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		stage := newFakeStage(t, time.Second/10)
		stage.stepsPerUpdate.Store(5)
		_, port, err := net.SplitHostPort(stage.server.Address)
		r.Must(err)
		r.WriteFile("slow.world", `position ( name "r0" update_interval 500 ranger ( update_interval 100000 sensor ( ) ) )`)
		r.WriteFile("slow.cfg", `driver ( name "stage" provides [ "`+port+`:position2d:0" ] worldfile "slow.world" model "r0" )`)
		const settings = "[[player]]\ncfg = \"slow.cfg\"\nmax_speed = %d\n"
		r.WriteFile("stage.toml", fmt.Sprintf(settings, 1))
		broker, _ := r.Start("serve", "--config", "stage.toml", "--listen", r.Address(), "--data", r.TempDir())
		rig.Of(t).Until("the model is open", stage.isOpen.Load)
		stage.awaitReadings(3)
		for speed := 2; speed <= 4; speed++ {
			openedAt := stage.OpenedAt()
			r.WriteFile("stage.toml", fmt.Sprintf(settings, speed))
			r.Must(broker.Signal(syscall.SIGHUP))
			rig.Of(t).Until("the model is reopened", func() bool { return stage.OpenedAt().After(openedAt) })
			stage.awaitReadings(3)
			stage.requireOneUpdatePerStep(t)
		}
	})
}
