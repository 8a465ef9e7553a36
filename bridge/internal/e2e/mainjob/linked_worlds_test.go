package mainjob

import (
	"strings"
	"testing"
	"time"

	"callboard/internal/testing/rig"
	"callboard/sim/simtest"
)

func TestLinkedBrokersSeparateSimulators(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		first := simtest.Wander(r, 1, "r0", "r1")
		second := simtest.Wander(r, 1, "r0", "r1")
		brokers := r.Row(rig.PlayerTable(first[0], "r0"), rig.PlayerTable(second[0], "r1"), rig.PlayerTable(first[1], "r2")+rig.PlayerTable(second[1], "r3"))
		brokers[0].AwaitRobots(4)
		time.Sleep(3 * time.Second)
		own := worldAt(second[0])
		expectWorlds(t, brokers[0], "", own, "", own)
		strangers := observe(t, brokers[0], `nearest.robot != "r2"`)
		neighbours := observe(t, brokers[0], "neighbours(1000) == 1")
		time.Sleep(3 * time.Second)
		wrong, _ := strangers.drain()
		right, _ := neighbours.drain()
		if len(wrong) > 0 || len(right) == 0 {
			t.Errorf("r0 meets the other simulation at %v, and only its own at %v", wrong, right)
		}
		for _, restarted := range brokers {
			restarted.Stop()
			restarted.Start()
			time.Sleep(20 * time.Second)
			expectWorlds(t, brokers[0], "", own, "", own)
		}
	})
}

func TestLinkedBrokersKeepOneSimulatorTogether(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		ports := simtest.Wander(r, 1, "r0", "r1")
		brokers := r.Mesh(rig.PlayerTable(ports[0], "r0"), rig.PlayerTable(ports[1], "r1")+r.Player(&rig.Robot{}).Table("real"))
		brokers[0].AwaitRobots(3)
		time.Sleep(3 * time.Second)
		expectWorlds(t, brokers[0], "", "", "")
		if log := brokers[0].Log.String() + brokers[1].Log.String(); strings.Contains(log, "one world") {
			t.Errorf("they warn:\n%s", log)
		}
	})
}

func TestLinkedBrokersWarnOfStages(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		first := newImitatedStage(r, time.Second).port("stage")
		second := newImitatedStage(r, time.Minute).port("stage")
		simulator := simtest.Wander(r, 1, "r0")[0]
		brokers := r.Mesh(rig.PlayerTable(simulator, "r0"), first.Table("r1"), second.Table("r2"))
		brokers[0].AwaitRobots(3)
		time.Sleep(3 * time.Second)
		expectWorlds(t, brokers[0], worldAt(simulator), "", "")
		for _, b := range brokers[1:] {
			if log := b.Log.String(); !strings.Contains(log, "several brokers read Stage") || !strings.Contains(log, "set world") {
				t.Errorf("no warning names the key world:\n%s", log)
			}
		}
	})
}
