package brokerfeed

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge/recording/query"
	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/internal/testing/soaktest"
	"callboard/subscribe/protocol"

	gocmp "github.com/google/go-cmp/cmp"
)

func risingAlarms() []protocol.Subscription {
	all := []protocol.Subscription{
		{ID: "stall", Condition: "position.stall"},
		{ID: "long stall", Condition: "position.stall", For: 1.5},
		{ID: "stands", Condition: "position.speed == 0"},
		{ID: "stuck", Condition: "position.speed == 0", For: 6},
		{ID: "covered stall", Condition: "laser.min < 0.1 && position.stall", For: 0.5},
	}
	for i := range all {
		all[i].Trigger = protocol.TriggerRising
	}
	return all
}

// watchAlarms subscribes a live client. The result returns its alarms so far.
func watchAlarms(r *rig.Rig, broker *rig.Broker) func() alarms {
	var mu sync.Mutex
	got := alarms{}
	client, err := r.Connect(r.Context(), callboard.Config{Brokers: []string{broker.URL}, Handle: func(e callboard.Event) {
		mu.Lock()
		defer mu.Unlock()
		if n, isNotification := e.(*callboard.Notification); isNotification {
			got.add(&n.Notify)
		}
	}})
	r.Must(err)
	r.Cleanup(client.Close)
	for _, s := range risingAlarms() {
		_, err := client.Subscribe(r.Context(), s)
		r.Must(err)
	}
	return func() alarms {
		client.Close()
		mu.Lock()
		defer mu.Unlock()
		return got
	}
}

// fault is something that can fail, and recover.
type fault struct {
	name          string
	fail, recover func()
}

// injectFaults lets one of some faults happen again and again, until a time.
func injectFaults(r *rig.Rig, random *rand.Rand, end time.Time, faults ...fault) {
	pause := func(longest time.Duration) { time.Sleep(time.Duration(random.Int64N(int64(longest)))) }
	for pause(8 * time.Second); time.Now().Before(end); pause(8 * time.Second) {
		f := faults[random.IntN(len(faults))]
		r.Logf("%d: %s", time.Now().UnixMilli(), f.name)
		f.fail()
		pause(8 * time.Second)
		r.Logf("%d: end of %s", time.Now().UnixMilli(), f.name)
		f.recover()
	}
}

func restartsOf(name string, b *rig.Broker) []fault {
	return []fault{{"kill of " + name, func() { b.Kill() }, b.Start}, {"stop of " + name, b.Stop, b.Start}}
}

func TestACompleteRecordingGivesTheLiveAlarms(t *testing.T) {
	runs, err := strconv.ParseUint(cmp.Or(os.Getenv("CALLBOARD_SOAK"), "5"), 10, 64)
	if err != nil {
		t.Fatalf("CALLBOARD_SOAK: %v", err)
	}
	first := soaktest.FirstSeed(t)
	complete := 0
	for seed := first; seed < first+runs; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				live, recorded := alarmsUnderFaults(rig.Of(t), seed)
				if len(recorded.Losses) > 0 {
					t.Log("incomplete:", recorded.Losses)
					return
				}
				complete++
				if diff := gocmp.Diff(live, recorded.Alarms, gocmp.Transformer("text", alarm.String)); diff != "" || len(live) == 0 {
					t.Errorf("the alarms differ (-live +recorded):\n%s", diff)
				}
			})
		})
	}
	if complete == 0 {
		t.Error("no recording was complete")
	}
}

// alarmsUnderFaults records two robots of b0 and one of b2 at b2. b1 links the two.
func alarmsUnderFaults(r *rig.Rig, seed uint64) (live alarms, recorded answers) {
	robots := []*rig.Robot{{Lasers: 1}, {Lasers: 1}, {Lasers: 1}}
	var servers []*rig.Player
	for _, robot := range robots {
		servers = append(servers, r.Player(robot))
		servers[len(servers)-1].Stop()
	}
	row := r.Row(servers[0].Table("r0")+servers[1].Table("r1"), "", servers[2].Table("r2"))
	time.Sleep(3 * time.Second)
	finish := recordBroker(r, row[2])
	liveAlarms := watchAlarms(r, row[2])
	time.Sleep(time.Second)
	for _, server := range servers {
		server.Start()
	}
	row[2].AwaitRobots(3)
	time.Sleep(time.Second)

	lanes := [][]fault{
		append(restartsOf("b1", row[1]),
			fault{"stall of b1", func() { row[1].Cable.Stall() }, func() { row[1].Cable.Resume() }},
			fault{"unplugging of b1", func() { row[1].Cable.Unplug() }, func() { row[1].Cable.Plug() }}),
		slices.Concat(restartsOf("b0", row[0]), restartsOf("b2", row[2]), []fault{{"nothing", func() {}, func() {}}}),
	}
	for i, robot := range robots {
		name := fmt.Sprint(" of r", i)
		lanes = append(lanes,
			[]fault{
				{"outage" + name, servers[i].Stop, servers[i].Start},
				{"silence" + name, func() { robot.Mute(true) }, func() { robot.Mute(false) }},
				{"cover" + name, func() { robot.CoverLastLaser(true) }, func() { robot.CoverLastLaser(false) }},
			},
			[]fault{{"collision" + name, func() { robot.ReportStall(true) }, func() { robot.ReportStall(false) }}})
	}
	end := time.Now().Add(40 * time.Second)
	var injecting sync.WaitGroup
	for i, faults := range lanes {
		injecting.Go(func() { injectFaults(r, rand.New(rand.NewPCG(seed, uint64(i))), end, faults...) })
	}
	injecting.Wait()
	time.Sleep(10 * time.Second)
	for _, server := range servers { // so that both clients end at the same reading
		server.Stop()
	}
	time.Sleep(5 * time.Second)
	return liveAlarms(), ask(r, finish(), query.Config{Subscriptions: risingAlarms()})
}

// A restarted broker has only its store to tell a silent base from a parked one.
func TestForSkipsASilenceJustAfterARestart(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		robot := &rig.Robot{}
		row := r.Row(r.Player(robot).Table("r0"), "")
		row[1].AwaitRobots(1)
		liveAlarms := watchAlarms(r, row[1])
		time.Sleep(3 * time.Second)
		row[0].Kill()
		robot.Mute(true)
		row[0].Start()
		time.Sleep(3 * time.Second)
		robot.ReportStall(true)
		robot.Mute(false)
		time.Sleep(rig.Period)
		robot.Mute(true)
		time.Sleep(7 * time.Second)
		robot.Mute(false)
		time.Sleep(time.Second)
		got := fmt.Sprint(liveAlarms()["r0"])
		if !strings.Contains(got, "stall at") || strings.Contains(got, "long stall") || strings.Contains(got, "stuck") {
			t.Errorf("the alarms are %s; expected a stall, but none that needs `for`", got)
		}
	})
}
