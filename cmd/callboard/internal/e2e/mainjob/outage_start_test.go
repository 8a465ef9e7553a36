//go:build unix

package mainjob

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

func TestOutageStartsWhenTheBrokerDies(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		players := r.Players()
		address := r.Address()
		broker := r.Serve("b", address, players[0]+players[1])
		broker.Shows("/api/brokers", `"up":2`, true)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		client, err := rig.Of(t).Connect(ctx, callboard.Config{Brokers: []string{broker.URL}})
		r.Must(err)
		defer client.Close()
		context.AfterFunc(ctx, client.Close)
		_, err = client.Subscribe(ctx, callboard.Subscription{ID: "a", Condition: "position.x > 1000", Robots: []string{"r0"}})
		r.Must(err)

		runningAt := time.Now()
		commandtest.Until(t, "a heartbeat", func() bool {
			info, err := os.Stat(filepath.Join(r.Dir, address, "alive"))
			return err == nil && info.ModTime().After(runningAt) && !info.ModTime().After(time.Now()) // a new file has a real date
		})
		r.Must(broker.Process.Signal(os.Kill))
		_ = broker.Process.Wait() // it reports the signal
		deadAt := time.Now()
		broker = r.Serve("b", address, players[0])

		watch, out := r.Start("watch", "true", "--count", "5", "--timeout", "60", "--broker", broker.URL)
		r.Must(watch.Wait())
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
