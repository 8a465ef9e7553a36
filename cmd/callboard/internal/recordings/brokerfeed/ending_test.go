package brokerfeed

import (
	"context"
	"math"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"callboard/bridge/recording"
	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

// outcome is what a feed has put, and logged.
type outcome struct {
	spans   map[string]float64 // s from each robot's first reading to its last
	drifts  map[string]float64 // s by which each robot's log times have left its timestamps, at most
	losses  string
	log     string
	warning string // of missing last readings
	overrun time.Duration
}

func record(r *rig.Rig, client *callboard.Client, duration time.Duration, robots ...string) outcome {
	return recordUntil(r, client, duration, time.Hour, robots...)
}

// recordUntil stops after duration, and a second time after patience more.
func recordUntil(r *rig.Rig, client *callboard.Client, duration, patience time.Duration, robots ...string) outcome {
	log := r.NewLog("recorder")
	ctx, cancel := context.WithTimeout(context.Background(), duration)
	defer cancel()
	drain, cancelDrain := context.WithTimeout(context.Background(), duration+patience)
	defer cancelDrain()
	got := outcome{spans: map[string]float64{}, drifts: map[string]float64{}}
	first := map[string]recording.Record{}
	var losses recording.Losses
	began := time.Now()
	_ = NewFeed(client, Subscriptions("run.log", robots, nil), log.Logger()).RunUntil(ctx, drain, func(rec *recording.Record) { // it ends with ctx
		losses.Add(rec)
		if rec.Kind != recording.Data {
			return
		}
		if _, isKnown := first[rec.Robot]; !isKnown {
			first[rec.Robot] = *rec
		}
		got.spans[rec.Robot] = rec.Header.Timestamp - first[rec.Robot].Header.Timestamp
		drift := rec.Logged.Sub(first[rec.Robot].Logged).Seconds() - got.spans[rec.Robot]
		got.drifts[rec.Robot] = max(got.drifts[rec.Robot], math.Abs(drift))
	})
	got.overrun = time.Since(began) - duration
	got.losses = strings.Join(recording.DescribeLosses(losses.All()), "; ")
	got.log = log.String()
	for line := range strings.Lines(got.log) {
		if strings.Contains(line, "see callboard status") {
			got.warning = line
		}
	}
	return got
}

func nearAndFar(r *rig.Rig) (near, far *rig.Broker) {
	row := r.Row(r.Player(&rig.Robot{Lasers: 1}).Table("near"), r.Player(&rig.Robot{Lasers: 8}).Table("far"))
	row[0].AwaitRobots(2)
	return row[0], row[1]
}

func TestRecorderWaitsForReadingsInFlight(t *testing.T) {
	for _, kbit := range []int{20, 10_000} {
		rig.Simulate(t, func(t *testing.T) {
			r := rig.Of(t)
			near, far := nearAndFar(r)
			time.AfterFunc(3*time.Second, func() { far.Cable.SetPath(near.Cable, memnet.Path{Kbit: kbit}) })
			got := record(r, r.Client(near), 20*time.Second)
			t.Logf("%d kbit/s: %+v", kbit, got)
			if got.losses != "" || got.spans["far"] < 19.5 || math.Abs(got.spans["near"]-20) > 0.5 {
				t.Errorf("at %d kbit/s: %+v, want 20 s of both robots", kbit, got)
			}
			if kbit == 10_000 && got.overrun > 100*time.Millisecond {
				t.Errorf("on a fast link, the end took %v", got.overrun)
			}
		})
	}
}

func TestRecorderWaitsForItsOwnSlowLink(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		broker := r.Broker("b0", r.Player(&rig.Robot{Lasers: 8}).Table("r0"))
		broker.AwaitRobots(1)
		host := r.NewHost()
		broker.Cable.SetPath(host.Cable, memnet.Path{Kbit: 200})
		client, err := host.Connect(t.Context(), callboard.Config{Brokers: []string{broker.URL}})
		r.Must(err)
		if got := record(r, client, 20*time.Second); got.losses != "" || got.spans["r0"] < 19.5 {
			t.Errorf("%+v, want 20 s", got)
		}
	})
}

func TestRecorderEndsWhileALinkStalls(t *testing.T) {
	const cut = " s of far are missing"
	for name, tt := range map[string]struct {
		stallsAt, stallsFor, secondStop time.Duration
		losses                          string
		overrun                         time.Duration // at most
	}{
		"briefly":               {6500 * time.Millisecond, 2 * time.Second, time.Hour, "", 3 * time.Second},
		"for good":              {5 * time.Second, time.Hour, time.Hour, cut, patience},
		"until a second Ctrl-C": {5 * time.Second, time.Hour, 2 * time.Second, cut, 2 * time.Second},
		// A list has the name far only if it is taken after the link has timed out.
		"before the first reading": {0, time.Hour, time.Hour, "the last readings of near|far never answered", patience},
	} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := rig.Of(t)
				near, far := nearAndFar(r)
				stall := func() { far.Cable.SetPath(near.Cable, memnet.Path{Delay: tt.stallsFor}) }
				if tt.stallsAt == 0 { // a timer would race with the recorder's first questions
					stall()
				} else {
					time.AfterFunc(tt.stallsAt, stall)
				}
				defer time.AfterFunc(tt.stallsAt+tt.stallsFor, func() { far.Cable.SetPath(near.Cable, memnet.Path{}) }).Stop()
				got := recordUntil(r, r.Client(near), 8*time.Second, tt.secondStop)
				if tt.losses == "" && (got.losses != "" || got.spans["far"] < 7.5) {
					t.Errorf("%+v, want 8 s of far", got)
				}
				if !regexp.MustCompile(tt.losses).MatchString(got.losses) || got.overrun > tt.overrun+100*time.Millisecond || got.spans["near"] < 5 {
					t.Errorf("%+v, want %q within %v", got, tt.losses, tt.overrun)
				}
			})
		})
	}
}

func TestRecorderMarksRobotsThatNeverAnswered(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		departing := r.Player(&rig.Robot{Lasers: 1})
		late := r.Player(&rig.Robot{Lasers: 1})
		late.Stop()
		broker := r.Broker("b0", departing.Table("gone")+late.Table("late")+rig.PlayerTable(r.FreeAddress(), "dead"))
		broker.AwaitRobots(1)
		time.AfterFunc(3*time.Second, departing.Stop)
		time.AfterFunc(3*time.Second, late.Start)
		if got := record(r, r.Client(broker), 20*time.Second); got.losses != "dead never answered" {
			t.Errorf("%+v, want only dead to be missing", got)
		}
	})
}

func TestAGapConcernsTheRobotsOfItsBroker(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		near, _ := nearAndFar(r)
		source := NewFeed(r.Client(near), Subscriptions("run.log", nil, nil), r.NewLog("recorder").Logger()).source
		var losses recording.Losses
		source.put = losses.Add
		r.Must(source.list(t.Context()))
		source.begin(source.robot("near"))
		source.begin(source.robot("far"))
		r.Must(source.take(t.Context(), &callboard.Robot{Robot: protocol.Robot{Robot: "far", Source: "b1.1", State: protocol.RobotAway}}))
		r.Must(source.take(t.Context(), &callboard.Gap{Gap: protocol.Gap{Source: "b1.1", From: 1, To: new(uint64(9))}}))
		if got := losses.All(); len(got) != 1 || got[0].Robot != "far" || !got[0].HasUncounted {
			t.Errorf("the losses are %+v, want one of far", got)
		}
	})
}

func TestTheMissingEndOfUnknownRobotsConcernsAll(t *testing.T) {
	var losses recording.Losses
	source := NewFeed(nil, Subscriptions("run.log", nil, nil), nil).source
	source.put = losses.Add
	source.robot("near").isRecorded = true
	source.markMissingEnd("b1", time.Unix(1e9, 0))
	if got := strings.Join(recording.DescribeLosses(losses.All()), "; "); !strings.HasPrefix(got, "the last readings of near may be missing") {
		t.Errorf("the losses are %q", got)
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
			if warning := record(r, client, 2*time.Minute).warning; warning != "" {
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
		if warning := record(r, client, 50*time.Second).warning; warning != "" {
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
		if warning := record(r, r.Client(row[0]), 12*time.Second).warning; warning != "" {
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
		if warning := record(r, r.Client(broker), 5030*time.Millisecond).warning; warning != "" {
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
		_ = NewFeed(r.Client(broker), Subscriptions("run.mcap", []string{"typo"}, nil), log.Logger()).RunUntil(ctx, context.WithoutCancel(ctx), func(*recording.Record) {}) // it ends with ctx
		if strings.Count(log.String(), "no registered robot can match") != 1 {
			t.Errorf("the log is %q", log)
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
		if warning := record(r, r.Client(row[0]), 40*time.Second).warning; warning != "" {
			t.Errorf("the warning is %q", warning)
		}
	})
}
