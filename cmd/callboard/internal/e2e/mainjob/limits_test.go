package mainjob

import (
	"context"
	"os/exec"
	"sync"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/benchtest"
	"callboard/bridge/config"
	"callboard/bridge/extensions/nats/natstest"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/playertest"

	"github.com/nats-io/nats.go"
)

func TestSendAndRelayNameTheRule(t *testing.T) {
	if testing.Short() {
		t.Skip("-short")
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	robot, c := playertest.Fake(t, playertest.Good), config.Default()
	c.Broker.ID, c.Broker.Listen, c.Broker.Data = "b1", "127.0.0.1:0", t.TempDir()
	c.Players = []config.Player{{Address: robot.Addr(), Robot: "r0"}}
	c.Rules = []config.Rule{{Name: "slow", When: "position.x < 1e6", Limit: &config.Limit{Speed: new(0.25)}}}
	c.Complete()
	b, err := bridge.New(bridge.Config{Config: c})
	must(err)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	var running sync.WaitGroup
	running.Go(func() { _ = b.Run(ctx) })
	defer running.Wait()
	defer cancel()
	commandtest.WaitFor(ctx, t, "the robot is up", func() bool { return benchtest.Up(ctx, b.URL(), 1) == nil })

	out, err := exec.CommandContext(ctx, "callboard", "send", "--broker", b.WebSocketURL(), "r0", "velocity", "1").CombinedOutput()
	if err != nil || string(out) != "ok, limited by rule slow\n" {
		t.Errorf("send printed %q (%v)", out, err)
	}

	server := natstest.For(t, 1)
	relay := &commandtest.RelayProcess{Arguments: []string{"relay", "position.speed > 100", "--commands", "--client", "alarms", "--nats", server.URL(), "--broker", b.WebSocketURL()}}
	must(relay.Start())
	defer func() { must(relay.End()) }()
	conn, err := nats.Connect(server.URL())
	must(err)
	defer conn.Close()
	var answer *nats.Msg
	commandtest.WaitFor(ctx, t, "the relay answers", func() bool {
		answer, err = conn.RequestWithContext(ctx, "callboard.command.r0", []byte("velocity -1"))
		return err == nil
	})
	if string(answer.Data) != `{"limited_by":["slow"]}` {
		t.Errorf("the relay answered %s", answer.Data)
	}
	commandtest.WaitFor(ctx, t, "the robot has both reduced velocities", func() bool {
		speeds := map[float64]bool{}
		for _, m := range robot.Received() {
			var v iface.Position2DCmdVel
			if player.Type(m.Type) == player.Command && iface.Decode(m.Body, &v) == nil {
				speeds[v.Vel.Px] = true
			}
		}
		return speeds[0.25] && speeds[-0.25] && !speeds[1] && !speeds[-1]
	})
}
