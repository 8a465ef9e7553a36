package mainjob

import (
	"fmt"
	"testing"
	"time"

	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

func TestABacklogLosesNoMatchAcrossRobots(t *testing.T) {
	conditions := []string{`other("r1", laser.min) < 3`, `fleet_count(laser.min < 3 && position.speed == 0) == 2`}
	for _, condition := range conditions {
		for _, stall := range []time.Duration{900 * time.Millisecond, 2600 * time.Millisecond} {
			t.Run(fmt.Sprint(condition, " ", stall), func(t *testing.T) {
				rig.Simulate(t, func(t *testing.T) { expectEveryTick(t, condition, stall) })
			})
		}
	}
}

// A delay that lasts looks like another clock to the ticks, so its readings must not count.
func TestALastingDelayGivesNoMatchAcrossRobots(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		puppets := []*brokertest.Puppets{brokertest.NewPuppets(t, "r0"), brokertest.NewPuppets(t, "r1")}
		broker := r.Broker("b1", rig.PlayerTable(puppets[0].Player.Address, "r0")+rig.PlayerTable(puppets[1].Player.Address, "r1"))
		broker.AwaitRobots(2)
		client := r.Client(broker)
		site := radioSite{Rig: r}
		matches := site.watch(client, protocol.Subscription{Robots: []string{"r0"}, Condition: `other("r1", laser.min) > 0`})
		const delayFrom, steps = 50, 200
		var delayedAt float64
		for step := range steps {
			now := wallSeconds()
			puppets[0].Move(0, now, 0, 0)
			switch {
			case step < delayFrom:
				delayedAt = now
				puppets[1].Move(0, now, 1, 0)
				puppets[1].Scan(0, now)
			case step > delayFrom+20:
				puppets[1].Move(0, now-2, 1, 0)
				puppets[1].Scan(0, now-2)
			}
			time.Sleep(100 * time.Millisecond)
		}
		matches.mu.Lock()
		defer matches.mu.Unlock()
		if len(matches.arrivals) == 0 {
			t.Fatal("no match before the delay")
		}
		if last := matches.arrivals[len(matches.arrivals)-1].stamp; last > delayedAt+1 {
			t.Errorf("a match %.1f s after the scans became late", last-delayedAt)
		}
	})
}

// expectEveryTick stalls a broker's network while a condition is true.
func expectEveryTick(t *testing.T, condition string, stall time.Duration) {
	const tick = 0.1 // s
	r := rig.Of(t)
	var tables string
	for _, name := range []string{"r0", "r1"} {
		tables += r.Player(&rig.Robot{Lasers: 1, Wall: 2}).Table(name)
	}
	broker := r.Broker("b1", tables)
	broker.AwaitRobots(2)
	time.Sleep(5 * time.Second)
	client := r.Client(broker)
	brokertest.Subscribe(t, client, protocol.Subscription{ID: "near", Robots: []string{"r0"}, Condition: condition})
	time.Sleep(5 * time.Second)
	began := wallSeconds()
	broker.Cable.Stall()
	time.Sleep(stall)
	broker.Cable.Resume()

	previous := brokertest.Notification(t, client, 1).Time
	for range 120 {
		stamp := brokertest.Notification(t, client, 1).Time
		if stamp-previous > 1.5*tick {
			t.Errorf("no match from %.1f s to %.1f s after the stall began", previous-began, stamp-began)
		}
		previous = stamp
	}
}
