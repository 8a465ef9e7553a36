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
	"callboard/internal/testing/rig"

	"github.com/nats-io/nats.go/jetstream"
)

func TestPoolMoveKeepsFaults(t *testing.T) {
	faults := map[string]func(*rig.Robot){
		"no laser:1":       func(r *rig.Robot) { r.Lasers = 1 },
		"laser:1 is stale": func(r *rig.Robot) { r.DelayLastLaser(scanDelay) },
	}
	nats := natstest.For(t, 1)
	conn, err := natsconn.Connect(t.Context(), config.NATS{Servers: nats.URLs()}, natsconn.Options{})
	rig.Of(t).Must(err)
	t.Cleanup(conn.Close)
	js, err := jetstream.New(conn)
	rig.Of(t).Must(err)
	for cause, damage := range faults {
		t.Run(cause, func(t *testing.T) {
			t.Parallel()
			s := &faultSite{Site: rig.NewSite(t), robot: "r0"}
			robot := &rig.Robot{Lasers: 2}
			server := s.Player(robot)
			name := cause[:2]
			bucket, err := pool.Create(t.Context(), conn, config.Fleet{Name: name, Replicas: 1})
			s.Must(err)
			s.Must(bucket.Add(t.Context(), []config.Player{{Address: server.Address, Robot: "r0"}}))
			claims, err := js.KeyValue(t.Context(), "callboard-fleet-"+name)
			s.Must(err)
			tables := "[pool]\nname = \"" + name + "\"\n" + nats.TOML() + limitWhen(nearWall)
			s.Active = s.Broker("a", tables)
			s.Until("the claim has all sensors", func() bool {
				keys, _ := claims.Keys(t.Context()) // an error leaves none
				return slices.ContainsFunc(keys, func(key string) bool {
					entry, err := claims.Get(t.Context(), key)
					return err == nil && strings.Contains(string(entry.Value()), "laser:1")
				})
			})
			s.Active.Stop()
			server.Stop()
			damage(robot)
			server.Start()
			s.Active = s.Broker("b", tables)
			s.Active.AwaitRobots(1)
			s.wantStanding(robot, cause)
		})
	}
}
