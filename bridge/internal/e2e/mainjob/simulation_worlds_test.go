package mainjob

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/node"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player/server"
	"callboard/sim/simtest"
)

func TestTwoSimulatorsAreTwoWorlds(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		first := simtest.Wander(r, 1, "r0", "r1")
		second := simtest.Wander(r, 1, "r0", "r1")
		b := r.Broker("b", rig.PlayerTable(first[0], "r0")+rig.PlayerTable(second[0], "r1")+rig.PlayerTable(first[1], "r2")+rig.PlayerTable(second[1], "r3"))
		b.AwaitRobots(4)
		expectWorlds(t, b, "", worldAt(second[0]), "", worldAt(second[0]))
		collisions := observe(t, b, `nearest.robot != "r2"`)
		neighbours := observe(t, b, "neighbours(1000) == 1")
		time.Sleep(3 * time.Second)
		wrong, _ := collisions.drain()
		right, _ := neighbours.drain()
		if len(wrong) > 0 || len(right) == 0 {
			t.Errorf("r0 meets the other simulation at %v, and only its own at %v", wrong, right)
		}
	})
}

func worldAt(address string) string { return strings.Replace(address, ":", "-", 1) }

// expectWorlds takes the worlds of the robots, in the order of their names.
func expectWorlds(t *testing.T, b *rig.Broker, want ...string) {
	t.Helper()
	var got []string
	for _, robot := range brokertest.APIList[node.Robot](t, b.URL, "robots") {
		got = append(got, robot.World)
	}
	if !slices.Equal(got, want) {
		t.Errorf("the worlds are %q; want %q", got, want)
	}
}

// imitatedStage has a clock in steps of 0.1 s, and names no simulation.
type imitatedStage struct {
	rig   *rig.Rig
	began atomic.Pointer[time.Time]
}

func newImitatedStage(r *rig.Rig, age time.Duration) *imitatedStage {
	s := &imitatedStage{rig: r}
	s.began.Store(new(time.Now().Add(-age)))
	return s
}

func (s *imitatedStage) port(driver string) *rig.Player {
	clock := func() float64 { return time.Since(*s.began.Load()).Truncate(100 * time.Millisecond).Seconds() }
	return s.rig.PlayerWith(server.Config{Drivers: []server.Driver{&rig.Robot{Driver: driver}}, Clock: clock, Version: "3.1.1"})
}

func TestClocksTellStagesApart(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		first := newImitatedStage(r, time.Second)
		second := newImitatedStage(r, 1030*time.Millisecond)
		ports := []*rig.Player{first.port("stage"), first.port("stage"), second.port("stage"), second.port("stage")}
		withBootClock := newImitatedStage(r, time.Hour).port("p2os")
		configured := second.port("stage").Table("r5") + "world = \"lab\"\n"
		b := r.Broker("b", ports[0].Table("r0")+ports[1].Table("r1")+ports[2].Table("r2")+ports[3].Table("r3")+withBootClock.Table("r4")+configured)
		b.AwaitRobots(6)
		own := worldAt(ports[2].Address)
		expectWorlds(t, b, "", "", own, own, "", "lab")
	})
}

func TestWorldsOutlastRestartsAndReloads(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		first := newImitatedStage(r, time.Second)
		late := first.port("stage")
		early := newImitatedStage(r, time.Minute).port("stage")
		late.Stop()
		file := r.Configure("b", late.Table("r0")+early.Table("r1"))
		b := r.Serve(file)
		b.AwaitRobots(1)
		late.Start()
		b.AwaitRobots(2)
		own := worldAt(late.Address)
		expectWorlds(t, b, own, "")
		for _, restarted := range []*rig.Player{late, early} {
			restarted.Stop()
			time.Sleep(time.Second)
			expectWorlds(t, b, own, "")
			first.began.Store(new(time.Now()))
			restarted.Start()
			time.Sleep(10 * time.Second)
			expectWorlds(t, b, own, "")
		}
		r.Edit(file, `robot = "r0"`, "robot = \"r0\"\ndevices = [\"position2d\"]")
		late.Stop()
		b.Reload()
		expectWorlds(t, b, own, "")
	})
}

// The other broker cannot know that r2 shares a Stage with r1.
func TestLinkedBrokersKeepOneWorld(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		first := newImitatedStage(r, time.Second)
		second := newImitatedStage(r, time.Minute)
		brokers := r.Mesh(first.port("stage").Table("r0")+second.port("stage").Table("r1"), second.port("stage").Table("r2"))
		brokers[0].AwaitRobots(3)
		r.Until("it warns", func() bool { return strings.Contains(brokers[0].Log.String(), "belong to different simulations") })
		expectWorlds(t, brokers[0], "", "", "")
	})
}
