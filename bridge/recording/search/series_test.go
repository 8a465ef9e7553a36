package search_test

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"testing"

	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/internal/testing/studytest"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
)

// segmentSearches returns a search of each segment of a file. They append their notifications to lines.
func segmentSearches(t testing.TB, f *recording.File, lines *[]string) (all []search.Config) {
	x, err := f.Index(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	q, err := query.New(query.Config{
		Subscriptions: []protocol.Subscription{{ID: "near", Condition: "laser.min < 0.1", Trigger: protocol.TriggerRising}},
		Rules:         judge.Rule{}.Rules([]string{"position.x > 3"}, []string{"position.x > 1"}), Coverage: true, Bare: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	for i, segment := range x.Segments {
		all = append(all, search.Config{
			Sources: []search.Source{{File: f, Segment: segment}}, Query: q,
			Format: func(dst []byte, n *protocol.Notify) []byte { return fmt.Append(dst, i, " ", n.Robot, " ", n.Time) },
			Write: func(_ uint64, text []byte) error {
				*lines = append(*lines, string(text))
				return nil
			},
		})
	}
	return all
}

func searchAll(t testing.TB, configs ...search.Config) (verdicts []string) {
	s, err := search.New(configs...)
	if err != nil {
		t.Fatal(err)
	}
	results, err := s.RunAll(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range results {
		verdict := fmt.Sprint(r.Messages, r.Notifications, r.Problems, r.Losses)
		for _, rule := range r.Verdict.Rules {
			verdict += fmt.Sprint(rule.Outcome, rule.Coverage.Share, rule.Reason, rule.Failures)
		}
		verdicts = append(verdicts, verdict)
	}
	return verdicts
}

func TestOnePassEqualsAPassForEachTrial(t *testing.T) {
	for seed := range uint64(30) {
		f, _ := studytest.Open(studytest.MCAP(studytest.Config{Seed: seed, Worlds: 1 + int(seed%3), Steps: 1500, Faults: 0.01, HasArrivals: seed%2 == 0}))
		var together, apart, verdicts []string
		for _, c := range segmentSearches(t, f, &apart) {
			verdicts = append(verdicts, searchAll(t, c)...)
		}
		if diff := cmp.Diff(verdicts, searchAll(t, segmentSearches(t, f, &together)...)); diff != "" {
			t.Fatalf("seed %d, verdicts (-apart +together):\n%s", seed, diff)
		}
		if diff := cmp.Diff(apart, together); diff != "" || len(apart) == 0 {
			t.Fatalf("seed %d, %d notifications (-apart +together):\n%s", seed, len(apart), diff)
		}
	}
}

func TestTrialsAreReadOnceAndEndEarly(t *testing.T) {
	content := studytest.MCAP(studytest.Config{Worlds: 1, Steps: 20_000, StepsPerTrial: 200})
	f, reader := studytest.Open(content)
	configs := segmentSearches(t, f, new([]string))
	reader.Count.Store(0)
	var readAtFirstEnd int64
	configs[0].Processors = 2
	configs[0].Ended = func() { readAtFirstEnd = reader.Count.Load() }
	if count := len(searchAll(t, configs...)); count != 100 {
		t.Errorf("there are %d results; expected 100", count)
	}
	if read := reader.Count.Load(); read > int64(len(content)) || readAtFirstEnd > read/2 {
		t.Errorf("%d of %d bytes were read, %d before the first trial ended", read, len(content), readAtFirstEnd)
	}
}

// BenchmarkTrials judges files of one size. Compare the times with that of one trial.
func BenchmarkTrials(b *testing.B) {
	const steps = 100_000
	for _, trials := range []int{1, 10, 1000} {
		content := studytest.MCAP(studytest.Config{Worlds: 1, Steps: steps, StepsPerTrial: steps / trials})
		b.Run(fmt.Sprint(trials), func(b *testing.B) {
			for b.Loop() {
				f, _ := studytest.Open(content)
				searchAll(b, segmentSearches(b, f, new([]string))...)
			}
		})
	}
}

// scanCounter counts the scans that arrive with their ranges.
type scanCounter struct{ count *atomic.Int64 }

func (scanCounter) Up(string, []*player.Device, bool) {}
func (scanCounter) Known(*player.Device)              {}
func (scanCounter) Lost(uint64)                       {}
func (scanCounter) Down()                             {}

func (c scanCounter) Arrive(r player.Reading, _ int64) {
	if scan, isScan := r.Payload.(*iface.LaserData); isScan && len(scan.Ranges) > 0 {
		c.count.Add(1)
	}
}

func TestTapOfALaterTrialGetsAllPayloads(t *testing.T) {
	f, _ := studytest.Open(studytest.MCAP(studytest.Config{Worlds: 1, Steps: 200, StepsPerTrial: 100}))
	configs := segmentSearches(t, f, new([]string))
	q, err := query.New(query.Config{Rules: judge.Rule{}.Rules([]string{"position.x > 3"}, nil), Coverage: true})
	if err != nil {
		t.Fatal(err)
	}
	for i := range configs {
		configs[i].Query = q
	}
	var scans atomic.Int64
	configs[1].Tap = func(string) search.Tap { return scanCounter{&scans} }
	searchAll(t, configs...)
	if scans.Load() != 200 {
		t.Errorf("the tap has got %d scans; expected 200", scans.Load())
	}
}

func TestFailedSearchEndsEachTrialOnce(t *testing.T) {
	f, _ := studytest.Open(studytest.MCAP(studytest.Config{Worlds: 1, Steps: 20_000, StepsPerTrial: 5000}))
	configs := segmentSearches(t, f, new([]string))
	ends := make([]int, len(configs))
	for i := range configs {
		configs[i].Ended = func() { ends[i]++ }
	}
	configs[1].Write = func(uint64, []byte) error { return io.ErrShortWrite }
	s, err := search.New(configs...)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.RunAll(t.Context()); !errors.Is(err, io.ErrShortWrite) || !slices.Equal(ends, []int{1, 1, 1, 1}) {
		t.Errorf("the error is %v, and the trials have ended %v times", err, ends)
	}
}
