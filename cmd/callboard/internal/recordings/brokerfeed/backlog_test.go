package brokerfeed

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"callboard/bridge/recording"
	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

// record records what a client gets, and returns the recorder's warning of missing readings, or "".
func record(r *rig.Rig, client *callboard.Client, duration time.Duration) string {
	log := r.NewLog("recorder")
	ctx, cancel := context.WithTimeout(context.Background(), duration)
	defer cancel()
	feed := NewFeed(client, Subscriptions("run.log", nil, nil), log.Logger())
	_ = feed.Run(ctx, func(*recording.Record) {}) // it ends with ctx
	feed.Wait()
	for line := range strings.Lines(log.String()) {
		if strings.Contains(line, "see callboard status") {
			return line
		}
	}
	return ""
}

func TestRecorderWarnsOfReadingsThatAreStillInFlight(t *testing.T) {
	for kbit, want := range map[int]bool{20: true, 10_000: false} {
		rig.Simulate(t, func(t *testing.T) {
			r := rig.Of(t)
			row := r.Row(r.Player(&rig.Robot{Lasers: 8}).Table("r0"), "")
			row[1].AwaitRobots(1)
			row[0].Cable.SetPath(row[1].Cable, memnet.Path{Kbit: kbit})
			if warning := record(r, r.Client(row[1]), 20*time.Second); (warning != "") != want {
				t.Errorf("at %d kbit/s, the warning is %q", kbit, warning)
			}
		})
	}
}

func TestRecorderWarnsOfALinkThatStalls(t *testing.T) {
	for name, tt := range map[string]struct {
		hasNearRobot bool
		stallsAfter  time.Duration
		missing      string
	}{
		"at the end":                {false, 5 * time.Second, "robot=far missing_seconds=3"},
		"while another robot sends": {true, 5 * time.Second, "robot=far missing_seconds=3"},
		"before the first reading":  {true, 0, "brokers=b1"},
	} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := rig.Of(t)
				near, count := "", 1
				if tt.hasNearRobot {
					near, count = r.Player(&rig.Robot{Lasers: 1}).Table("near"), 2
				}
				row := r.Row(near, r.Player(&rig.Robot{Lasers: 8}).Table("far"))
				row[0].AwaitRobots(count)
				time.AfterFunc(tt.stallsAfter, func() { row[1].Cable.SetPath(row[0].Cable, memnet.Path{Delay: time.Minute}) })
				if warning := record(r, r.Client(row[0]), 8*time.Second); !strings.Contains(warning, tt.missing) {
					t.Errorf("the warning is %q, want %s", warning, tt.missing)
				}
			})
		})
	}
}

// The broker answers across a link of 35 kbit/s or more. A link of 3 kbit/s goes down.
func TestRecorderWarnsOfALinkThatSlowsDown(t *testing.T) {
	for kbit, want := range map[int]string{3: "brokers=b1", 35: "robot=far", 40: "robot=far"} {
		rig.Simulate(t, func(t *testing.T) {
			r := rig.Of(t)
			row := r.Row(r.Player(&rig.Robot{Lasers: 8}).Table("near"), r.Player(&rig.Robot{Lasers: 1}).Table("far"))
			row[0].AwaitRobots(2)
			time.AfterFunc(3*time.Second, func() { row[1].Cable.SetPath(row[0].Cable, memnet.Path{Kbit: kbit}) })
			if warning := record(r, r.Client(row[0]), 20*time.Second); !strings.Contains(warning, want) {
				t.Errorf("at %d kbit/s, the warning is %q", kbit, warning)
			}
		})
	}
}

func TestRecorderWarnsOfItsOwnSlowLink(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		broker := r.Broker("b0", r.Player(&rig.Robot{Lasers: 8}).Table("r0"))
		broker.AwaitRobots(1)
		host := r.NewHost()
		broker.Cable.SetPath(host.Cable, memnet.Path{Kbit: 200})
		client, err := host.Connect(t.Context(), callboard.Config{Brokers: []string{broker.URL}})
		r.Must(err)
		if warning := record(r, client, 20*time.Second); !strings.Contains(warning, "robot=r0") {
			t.Errorf("the warning is %q", warning)
		}
	})
}

func TestADepartedRobotIsNotMissing(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		departing := r.Player(&rig.Robot{Lasers: 1})
		row := r.Row("", departing.Table("gone")+r.Player(&rig.Robot{Lasers: 1}).Table("busy"))
		row[0].AwaitRobots(2)
		time.AfterFunc(3*time.Second, departing.Stop)
		time.AfterFunc(17*time.Second, func() { row[1].Cable.SetPath(row[0].Cable, memnet.Path{Delay: time.Minute}) })
		if warning := record(r, r.Client(row[0]), 20*time.Second); !strings.Contains(warning, "robot=busy missing_seconds=3") {
			t.Errorf("the warning is %q", warning)
		}
	})
}

func TestABrokerThatReturnsWithoutItsStoreGivesNoWarning(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		row := r.Row("", r.Player(&rig.Robot{Lasers: 1}).Table("far"))
		row[0].AwaitRobots(1)
		row[1].Stop()
		r.Must(os.RemoveAll(row[1].DataDir()))
		time.AfterFunc(5*time.Second, row[1].Start)
		if warning := record(r, r.Client(row[0]), 40*time.Second); warning != "" {
			t.Errorf("the warning is %q", warning)
		}
	})
}

// The brokers answer again, but the readings of the outage have yet to arrive.
func TestRecorderWarnsOfARobotThatReturnsAtTheEnd(t *testing.T) {
	const detached, attached = "detached", "attached"
	for _, states := range [][]string{{protocol.RobotAway}, {protocol.RobotAway, protocol.RobotUp}, {detached}, {detached, attached}} {
		rig.Simulate(t, func(t *testing.T) {
			r := rig.Of(t)
			broker := r.Broker("b0", r.Player(&rig.Robot{Lasers: 8}).Table("r0"))
			broker.AwaitRobots(1)
			log := r.NewLog("recorder")
			source := NewFeed(r.Client(broker), nil, log.Logger()).source
			source.put = func(*recording.Record) {}
			source.startedAt = time.Now()
			r.Must(source.list(t.Context()))
			robot := source.robot("r0")
			source.begin(robot)
			robot.delay.take(0)
			time.Sleep(time.Minute)
			for _, state := range states {
				var event callboard.Event
				switch state {
				case detached:
					event = &callboard.Detached{}
				case attached:
					event = &callboard.Attached{}
				default:
					event = &callboard.Robot{Robot: protocol.Robot{Robot: "r0", Source: "b0.1", State: state, Since: robot.since}}
				}
				r.Must(source.take(t.Context(), event))
			}
			source.warnOfLosses(t.Context())
			if !strings.Contains(log.String(), "robot=r0 missing_seconds=60") {
				t.Errorf("after %v, the log is %q", states, log)
			}
		})
	}
}

func TestAnEarlierOutageGivesNoWarningOfAnIdleRobot(t *testing.T) {
	for _, isOwnLink := range []bool{true, false} {
		rig.Simulate(t, func(t *testing.T) {
			r := rig.Of(t)
			row := r.Row("", "")
			host := r.NewHost()
			client, err := host.Connect(t.Context(), callboard.Config{Brokers: []string{row[0].URL}})
			r.Must(err)
			publisher := r.Client(row[1])
			peer := row[1].Cable
			if isOwnLink {
				peer = host.Cable
			}
			time.AfterFunc(3*time.Second, func() {
				r.Must(publisher.Publish(t.Context(), callboard.Reading{Robot: "door", Fields: map[string]any{"open": true}}))
			})
			time.AfterFunc(5*time.Second, func() { peer.SetPath(row[0].Cable, memnet.Path{Delay: 20 * time.Second}) })
			time.AfterFunc(25*time.Second, func() { peer.SetPath(row[0].Cable, memnet.Path{}) })
			if warning := record(r, client, 2*time.Minute); warning != "" {
				t.Errorf("with its own link stalled (%v), the warning is %q", isOwnLink, warning)
			}
		})
	}
}

// The last delayed packet arrives at 45 s, so the client reconnects just before the end.
func TestAReadingAfterAnOutageEndsTheWarningOfAnIdleRobot(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		broker := r.Broker("b0", r.Player(&rig.Robot{Lasers: 1}).Table("busy"))
		broker.AwaitRobots(1)
		host := r.NewHost()
		client, err := host.Connect(t.Context(), callboard.Config{Brokers: []string{broker.URL}})
		r.Must(err)
		publisher := r.Client(broker)
		time.AfterFunc(3*time.Second, func() {
			r.Must(publisher.Publish(t.Context(), callboard.Reading{Robot: "door", Fields: map[string]any{"open": true}}))
		})
		time.AfterFunc(5*time.Second, func() { host.Cable.SetPath(broker.Cable, memnet.Path{Delay: 20 * time.Second}) })
		time.AfterFunc(25*time.Second, func() { host.Cable.SetPath(broker.Cable, memnet.Path{}) })
		if warning := record(r, client, 50*time.Second); warning != "" {
			t.Errorf("the warning is %q", warning)
		}
	})
}

// A robot that sends rarely is silent, but its readings are not on their way.
func TestAnIdleRobotGivesNoWarning(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		row := r.Row("", "")
		publisher := r.Client(row[0])
		absent := r.Client(row[0])
		_, err := absent.Subscribe(t.Context(), callboard.Subscription{ID: "all", Condition: "true"})
		r.Must(err)
		absent.Close()
		row[1].Stop()
		time.AfterFunc(7*time.Second, func() {
			for range 100 {
				r.Must(publisher.Publish(t.Context(), callboard.Reading{Robot: "door", Fields: map[string]any{"open": true}}))
			}
		})
		if warning := record(r, r.Client(row[0]), 12*time.Second); warning != "" {
			t.Errorf("the warning is %q", warning)
		}
	})
}

// The readings of a slow simulator fall behind real time, and some always await their acknowledgement.
func TestASlowSimulatorGivesNoWarning(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		broker := r.Broker("b0", "")
		publisher := r.Client(broker)
		fields := map[string]any{}
		for _, name := range strings.Split("abcdefghijklmnop", "") {
			fields[name] = strings.Repeat("x", 250)
		}
		r.Go(func(ctx context.Context) error {
			steps := time.NewTicker(50 * time.Millisecond)
			defer steps.Stop()
			for stamp := 0.0; ctx.Err() == nil; stamp += 0.01 {
				<-steps.C
				for index := range 8 {
					reading := callboard.Reading{Robot: "r0", Index: index, Time: &stamp, Fields: fields}
					if err := publisher.Publish(ctx, reading); err != nil && ctx.Err() == nil {
						return err
					}
				}
			}
			return nil
		})
		if warning := record(r, r.Client(broker), 5030*time.Millisecond); warning != "" {
			t.Errorf("the warning is %q", warning)
		}
	})
}

func TestRecorderPassesOnTheBrokersWarning(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		broker := r.Broker("b0", r.Player(&rig.Robot{}).Table("r0"))
		log := r.NewLog("recorder")
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		_ = NewFeed(r.Client(broker), Subscriptions("run.mcap", []string{"typo"}, nil), log.Logger()).Run(ctx, func(*recording.Record) {}) // it ends with ctx
		if strings.Count(log.String(), "no registered robot can match") != 1 {
			t.Errorf("the log is %q", log)
		}
	})
}
