//go:build unix

package mainjob

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"callboard/bridge/rigtest"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/subscribe/protocol"
)

func TestOutageStartsWhenTheBrokerDies(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		rig := commandtest.NewReloadRig(t)
		players := rig.Players()
		address := rig.Address()
		broker := rig.Serve("b", address, players[0]+players[1])
		broker.Shows("/api/brokers", `"up":2`, true)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		client, err := rigtest.Of(t).Connect(ctx, callboard.Config{Brokers: []string{broker.URL}})
		rig.Must(err)
		defer client.Close()
		context.AfterFunc(ctx, client.Close)
		_, err = client.Subscribe(ctx, callboard.Subscription{ID: "a", Condition: "position.x > 1000", Robots: []string{"r0"}})
		rig.Must(err)

		runningAt := time.Now()
		commandtest.Until(t, "a heartbeat", func() bool {
			info, err := os.Stat(filepath.Join(rig.Dir, address, "alive"))
			return err == nil && info.ModTime().After(runningAt) && !info.ModTime().After(time.Now()) // a new file has a real date
		})
		rig.Must(broker.Process.Signal(os.Kill))
		_ = broker.Process.Wait() // it reports the signal
		deadAt := time.Now()
		broker = rig.Serve("b", address, players[0])

		watch, out := rig.Start("watch", "true", "--count", "5", "--timeout", "60", "--broker", broker.URL)
		rig.Must(watch.Wait())
		out.Lacks("r1")

		for event := range client.Events() {
			if robot, is := event.(*callboard.Robot); is {
				since := time.UnixMicro(int64(robot.Since * 1e6))
				if robot.State != protocol.RobotAway || since.Before(runningAt) || since.After(deadAt) {
					t.Errorf("got %s since %v, want away since between %v and %v", robot.State, since, runningAt, deadAt)
				}
				return
			}
		}
		t.Error("the outage was not reported")
	})
}
