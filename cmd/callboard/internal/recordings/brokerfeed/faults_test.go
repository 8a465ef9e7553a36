package brokerfeed

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/bridge/recording/recorder"
	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// recordFile starts a recorder. finish stops it, and returns its file.
func recordFile(r *rig.Rig, config recorder.Config) (finish func() *recording.File) {
	config.Output = filepath.Join(r.TempDir(), "run.mcap")
	config.Plain = true
	running, err := recorder.New(config)
	r.Must(err)
	ctx, cancel := context.WithCancel(r.Context())
	ended := make(chan error, 1)
	go func() { ended <- running.Run(ctx) }()
	return func() *recording.File {
		cancel()
		r.Must(<-ended)
		file, err := recording.Open(config.Output)
		r.Must(err)
		r.Cleanup(func() { file.Close() })
		return file
	}
}

// recordBroker is recordFile for all robots of a broker's network.
func recordBroker(r *rig.Rig, broker *rig.Broker) (finish func() *recording.File) {
	log := r.NewLog("recorder").Logger()
	feed := NewFeed(r.Client(broker), Subscriptions("run.log", nil, nil), log)
	return recordFile(r, recorder.Config{Logger: log, Source: func(ctx context.Context, put func(*recording.Record)) error {
		return feed.RunUntil(ctx, context.WithoutCancel(ctx), put)
	}})
}

// alarm is a match of a rising subscription.
type alarm struct {
	Subscription string
	Time         float64 // s
}

func (a alarm) String() string { return fmt.Sprintf("%s at %.6f", a.Subscription, a.Time) }

// alarms has the alarms of each robot, in order.
type alarms map[string][]alarm

func (a alarms) add(n *protocol.Notify) {
	for _, s := range n.Subscriptions {
		a[n.Robot] = append(a[n.Robot], alarm{s.ID, n.Time})
	}
}

// answers is what a query says of a file.
type answers struct {
	Alarms   alarms
	Episodes []query.Episode
	Outcomes []judge.Outcome
	Coverage []float64
	Losses   []string
}

func ask(r *rig.Rig, file *recording.File, config query.Config) answers {
	config.Spans = true
	config.Coverage = true
	q, err := query.New(config)
	r.Must(err)
	got := answers{Alarms: alarms{}}
	s, err := search.New(search.Config{
		Sources: []search.Source{{File: file}}, Query: q, Processors: 1,
		Format: func(dst []byte, n *protocol.Notify) []byte {
			got.Alarms.add(n)
			return dst
		},
		Write: func(uint64, []byte) error { return nil },
		Sink: func(string) query.Sink {
			return query.Sink{Episode: func(e query.Episode) { got.Episodes = append(got.Episodes, e) }}
		},
	})
	r.Must(err)
	result, err := s.Run(r.Context())
	r.Must(err)
	for _, rule := range result.Verdict.Rules {
		got.Outcomes = append(got.Outcomes, rule.Outcome)
		got.Coverage = append(got.Coverage, rule.Coverage.Share)
	}
	got.Losses = recording.DescribeLosses(result.Losses)
	return got
}

func eachRecord(r *rig.Rig, file *recording.File, take func(*recording.Record)) {
	reader, err := file.Reader(recording.Options{})
	r.Must(err)
	defer reader.Close()
	for rec, err := reader.Next(); err == nil; rec, err = reader.Next() {
		take(rec)
	}
}

// sessionsOf lists a file's Up and Down records, each with the number of readings before it.
func sessionsOf(r *rig.Rig, file *recording.File) (sessions []string) {
	readings := 0
	eachRecord(r, file, func(rec *recording.Record) {
		switch rec.Kind {
		case recording.Data:
			readings++
		case recording.Up, recording.Down:
			sessions = append(sessions, fmt.Sprint(rec.Kind, " after ", readings))
		}
	})
	return sessions
}

// standing asks about a robot that never moves.
func standing() query.Config {
	return query.Config{
		Subscriptions: []protocol.Subscription{
			{ID: "stands", Condition: "position.speed == 0", Trigger: protocol.TriggerRising},
			{ID: "sees", Condition: "laser.min > 0.1", Trigger: protocol.TriggerRising, For: 1},
		},
		Rules: []judge.Rule{
			{Name: "stuck", When: "position.speed == 0", For: 15, Expect: judge.Never},
			{Name: "near", When: "laser.min < 0.1", Expect: judge.Never},
		},
	}
}

func TestACutLinkChangesNoAnswer(t *testing.T) {
	const s = time.Second
	for name, tt := range map[string]struct {
		cut      time.Duration   // from 6 s on
		stalls   bool            // otherwise the connections end
		switches []time.Duration // at which the robot's server stops, starts, and so on
		outages  int
	}{
		"briefly":               {cut: 2 * s, stalls: true},
		"for 7 s":               {cut: 7 * s, stalls: true},
		"until after the end":   {cut: 16 * s},
		"around an outage":      {9 * s, false, []time.Duration{10 * s, 11 * s}, 1},
		"around two outages":    {12 * s, true, []time.Duration{7 * s, 8 * s, 12 * s, 13 * s}, 2},
		"around a departure":    {7 * s, false, []time.Duration{11 * s}, 1},
		"around a short return": {9 * s, true, []time.Duration{5 * s, 7 * s, 12 * s}, 2},
		"from a departure on":   {16 * s, false, []time.Duration{11 * s}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := rig.Of(t)
				server := r.Player(&rig.Robot{Lasers: 1})
				server.Stop()
				row := r.Row(server.Table("r0"), "", "")
				time.Sleep(3 * s)
				finishNear := recordBroker(r, row[0])
				finishFar := recordBroker(r, row[2])
				time.Sleep(s)
				server.Start()
				row[2].AwaitRobots(1)
				cut, mend := cutterOf(row[1], tt.stalls)
				time.AfterFunc(6*s, cut)
				time.AfterFunc(6*s+tt.cut, mend)
				for i, at := range tt.switches {
					time.AfterFunc(at, []func(){server.Stop, server.Start}[i%2])
				}
				time.Sleep(20 * s)
				if len(tt.switches)%2 == 0 {
					server.Stop() // so that both files end at the same reading
					tt.outages++
				}
				time.Sleep(s)
				near := finishNear()
				far := finishFar()

				want := sessionsOf(r, near)
				if diff := cmp.Diff(want, sessionsOf(r, far)); diff != "" || len(want) != 2*tt.outages {
					t.Errorf("want %d outages; the sessions at the robot's broker are %q, and behind the link:\n%s", tt.outages, want, diff)
				}
				got := ask(r, far, standing())
				expectSameAnswers(t, ask(r, near, standing()), got, len(tt.switches)/2)
				if isStuck := got.Outcomes[0] == judge.Fail; isStuck != (len(tt.switches) == 0) {
					t.Errorf("the outcomes are %v", got.Outcomes)
				}
			})
		})
	}
}

// expectSameAnswers allows one period of blind time for each reconnect during the cut. A broker holds a
// session's first scan for that long, which only a prompt arrival shows.
func expectSameAnswers(t *testing.T, near, far answers, reconnects int) {
	t.Helper()
	const length = 20 // s, of the recordings
	margin := 1e-4 + float64(reconnects)*1.25*rig.Period.Seconds()/length
	if diff := cmp.Diff(near.Coverage, far.Coverage, cmpopts.EquateApprox(0, margin)); diff != "" {
		t.Errorf("the coverage differs behind the link:\n%s", diff)
	}
	if diff := cmp.Diff(near, far, cmpopts.IgnoreFields(answers{}, "Coverage")); diff != "" {
		t.Errorf("the answers differ behind the link:\n%s", diff)
	}
}

func TestASilenceKeepsItsPlaceBehindACutLink(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		robot := &rig.Robot{Bumpers: 1}
		robot.PressBumpers(true)
		row := r.Row(r.Player(robot).Table("r0")+"[robot.r0]\ndevice.bumper.events = false\n", "", "")
		row[2].AwaitRobots(1)
		finishNear := recordBroker(r, row[0])
		finishFar := recordBroker(r, row[2])
		time.AfterFunc(3*time.Second, row[1].Cable.Unplug)
		time.AfterFunc(5*time.Second, func() { robot.MuteBumpers(true) })
		time.AfterFunc(9*time.Second, func() { robot.MuteBumpers(false) })
		time.AfterFunc(11*time.Second, row[1].Cable.Plug)
		time.Sleep(18 * time.Second)
		pressed := query.Config{Subscriptions: []protocol.Subscription{{ID: "pressed", Condition: "bumper.any", Trigger: protocol.TriggerRising}}}
		near := ask(r, finishNear(), pressed).Alarms["r0"]
		file := finishFar()
		far := ask(r, file, pressed).Alarms["r0"]
		if len(near) != 2 || len(far) != 2 || near[1] != far[1] || len(sessionsOf(r, file)) != 1 {
			t.Errorf("the alarms are %v, and behind the link %v in the sessions %q", near, far, sessionsOf(r, file))
		}
	})
}

// cutterOf returns the functions that cut and mend all links of a broker.
func cutterOf(b *rig.Broker, stalls bool) (cut, mend func()) {
	if stalls {
		return b.Cable.Stall, b.Cable.Resume
	}
	return b.Cable.Unplug, b.Cable.Plug
}

func TestALinkThatStaysCutIsALoss(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		row := r.Row(r.Player(&rig.Robot{Lasers: 1}).Table("r0"), "", "")
		row[2].AwaitRobots(1)
		finish := recordBroker(r, row[2])
		time.AfterFunc(6*time.Second, row[1].Cable.Unplug)
		time.Sleep(20 * time.Second)
		file := finish()
		if sessions := sessionsOf(r, file); len(sessions) != 1 {
			t.Errorf("the sessions are %q, want no outage", sessions)
		}
		if losses := ask(r, file, standing()).Losses; len(losses) != 1 || !strings.Contains(losses[0], "s of r0 are missing") {
			t.Errorf("the losses are %q", losses)
		}
	})
}
