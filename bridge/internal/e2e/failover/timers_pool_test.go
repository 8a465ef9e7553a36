//go:build unix

package failover

import (
	"slices"
	"strings"
	"testing"

	"callboard/bridge/config"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/extensions/nats/natstest"
	"callboard/bridge/extensions/nats/pool"
	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"

	"github.com/nats-io/nats.go/jetstream"
)

// The robot and the client both move from the first broker to the second.
func TestElapsedIsBlindAfterAPoolMove(t *testing.T) {
	r := rig.Of(t)
	nats := natstest.For(t, 1)
	conn, err := natsconn.Connect(t.Context(), config.NATS{Servers: nats.URLs()}, natsconn.Options{})
	r.Must(err)
	t.Cleanup(conn.Close)
	js, err := jetstream.New(conn)
	r.Must(err)
	bucket, err := pool.Create(t.Context(), conn, config.Fleet{Name: "lab", Replicas: 1})
	r.Must(err)
	claims, err := js.KeyValue(t.Context(), "callboard-fleet-lab")
	r.Must(err)
	text := "[pool]\nname = \"lab\"\n" + nats.TOML()
	brokers := r.Mesh(text, text)
	brokers[1].Stop()
	robot := &rig.Robot{}
	robot.Place(2)
	r.Must(bucket.Add(t.Context(), []config.Player{{Address: r.Player(robot).Address, Robot: "r0"}}))
	brokers[0].AwaitRobots(1)
	client := r.Client(brokers...)
	_, err = client.Subscribe(t.Context(), callboard.Subscription{ID: "s", Condition: "elapsed(position.x < 1) > 6"})
	r.Must(err)
	r.Until("the claim has the timer", func() bool {
		keys, _ := claims.Keys(t.Context()) // an error leaves none
		return slices.ContainsFunc(keys, func(key string) bool {
			entry, err := claims.Get(t.Context(), key)
			return err == nil && strings.Contains(string(entry.Value()), "timers")
		})
	})
	brokers[1].Start()
	brokers[0].Stop()
	r.Until("the subscription is blind", func() bool {
		return slices.ContainsFunc(client.Blind("s"), func(c callboard.BlindCause) bool { return strings.Contains(c.Message, "has a gap") })
	})
}
