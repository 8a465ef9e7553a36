package mainjob

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

// denseScanner is a robot whose scans take about 80 kB on a link. It sends one a second, once it is on.
type denseScanner struct {
	rig.Robot
	publisher server.Publisher
	isOn      atomic.Bool
}

func (s *denseScanner) Attach(p server.Publisher) { s.publisher = p }

func (s *denseScanner) Run(ctx context.Context) error {
	scan := &iface.LaserData{MinAngle: -2, MaxAngle: 2, Resolution: 0.0005, MaxRange: 8}
	for i := range 8001 {
		scan.Ranges = append(scan.Ranges, 1+float32(i)/7993)
	}
	for ticks := time.Tick(time.Second); ctx.Err() == nil; <-ticks {
		if s.isOn.Load() {
			s.publisher.Publish(player.Addr{Interf: player.InterfaceLaser}, iface.DataLaserScan, wallSeconds(), scan)
		}
	}
	return nil
}

// subscribeAtOnce makes many change subscriptions that every scan makes true, and counts their warnings.
func subscribeAtOnce(t *testing.T, c *callboard.Client, count int) (warnings map[string]int) {
	go func() {
		for range c.Events() {
		}
	}()
	warnings = map[string]int{}
	var mu sync.Mutex
	var all sync.WaitGroup
	for i := range count {
		all.Go(func() {
			sub := callboard.Subscription{ID: fmt.Sprint("s", i), Condition: fmt.Sprint("laser.min < ", 10+i), Trigger: protocol.TriggerChange}
			answer, err := c.Subscribe(t.Context(), sub)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				t.Error(err)
			} else if answer.Warning != "" {
				warnings[answer.Warning]++
			}
		})
	}
	all.Wait()
	return warnings
}

// After an outage of the link, the edge asks for the states of all its clients at once.
func TestSnapshotsOfManyStatesKeepTheLink(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		robot := &rig.Robot{}
		scanner := &denseScanner{Robot: rig.Robot{Lasers: 1}}
		row := r.Row(r.Player(robot).Table("r0")+r.Player(scanner).Table("s0"), "")
		row[1].AwaitRobots(2)
		for range 4 {
			subscribeAtOnce(t, r.Client(row[1]), 700)
		}
		scanner.isOn.Store(true)
		time.Sleep(3 * time.Second)
		row[0].Cable.SetPath(row[1].Cable, memnet.Path{Delay: 6 * time.Second})
		time.Sleep(5 * time.Second)
		row[0].Cable.SetPath(row[1].Cable, memnet.Path{Kbit: 1000, Delay: radioDelay})
		time.Sleep(5 * time.Second) // a dial that began during the outage must time out
		r.Until("the link is up again", func() bool { return strings.Contains(row[1].Log.String(), "session=2") })
		const duration = 10 * time.Second
		j := controller{client: r.Client(row[1]), name: "r0", robot: robot}.drive(t.Context(), duration)
		if j.err != nil || j.stops > 0 || j.distance < cruiseSpeed*(duration-time.Second).Seconds() {
			t.Errorf("the robot was disturbed: %+v", j)
		}
		if log := row[0].Log.String(); strings.Contains(log, "the send queue is full") {
			t.Errorf("the link was closed:\n%s", log)
		}
	})
}

func TestBurstOfSubscriptionsWaitsForABusyRegistry(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		row := r.Row(r.Player(&rig.Robot{Lasers: 1}).Table("r0"), "")
		row[1].AwaitRobots(1)
		time.Sleep(2 * time.Second)
		row[0].Cable.SetPath(row[1].Cable, memnet.Path{Kbit: 500, Delay: radioDelay})
		if warnings := subscribeAtOnce(t, r.Client(row[1]), 1000); len(warnings) > 0 {
			t.Errorf("got the warnings %v", warnings)
		}
	})
}
