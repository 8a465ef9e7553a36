//go:build linux

package conformance

import (
	"slices"
	"testing"

	"callboard/internal/testing/rig"
)

func TestPlainVelocity(t *testing.T) {
	for _, l := range libraries {
		t.Run(l.name, func(t *testing.T) { testPlainVelocity(t, l) })
	}
}

// testPlainVelocity ends a program's connection in each way, with real brokers, and judges by the robot.
func testPlainVelocity(t *testing.T, l library) {
	r := rig.Of(t)
	robot := &rig.Robot{}
	brokers := r.Mesh(r.Player(robot).Table("r0"), "")
	for _, b := range brokers {
		b.AwaitRobots(1)
	}
	start := func(client string, speed float64) *play {
		p := &play{t: t, library: l, kept: map[string]object{}}
		p.driver = l.start(t, object{"brokers": []any{brokers[0].WebSocketURL()}, "client": client, "backoff": []any{0.02, 0.2}})
		p.playLines(`do 1 command {"robot": "r0", "name": "velocity", "args": [%v], "ttl": 30}
			result 1`, speed)
		r.Until("the robot drives", func() bool { return robot.Speed() == speed })
		return p
	}
	awaitDisconnection := func() {
		r.Until("the connection has ended", func() bool {
			open, err := r.Metric(brokers[0].URL, "callboard_push_sessions")
			return err == nil && open == 0
		})
	}

	start("closes", 0.1).playLines("do 2 close\n" + `end ""`)
	awaitDisconnection()
	exits := start("", 0.2)
	exits.playLines("do 2 close\n" + `end ""`)
	exits.driver.kill() // as a program that exits right after closing
	awaitDisconnection()
	start("moves", 0.3).playLines("do 2 move {\"url\": %q}\nresult 2", brokers[1].WebSocketURL())
	awaitDisconnection()
	start("is-killed", 0.4).driver.kill()
	r.Until("the robot stands", robot.IsStopped)
	start("is-replaced", 0.5)
	l.start(t, object{"brokers": []any{brokers[0].WebSocketURL()}, "client": "is-replaced", "backoff": []any{0.02, 0.2}})
	r.Until("the robot stands", robot.IsStopped)
	if got, want := robot.Speeds(), []float64{0.1, 0.2, 0.3, 0.4, 0, 0.5, 0}; !slices.Equal(got, want) {
		t.Errorf("the robot has had the speeds %v; expected %v", got, want)
	}
}
