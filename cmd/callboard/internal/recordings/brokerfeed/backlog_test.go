package brokerfeed

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
)

func TestLateReadingsKeepTheirLogTimes(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		near, far := nearAndFar(r)
		time.AfterFunc(3*time.Second, func() { far.Cable.SetPath(near.Cable, memnet.Path{Kbit: 100}) })
		got := record(r, r.Client(near), 20*time.Second)
		if got.overrun < 10*time.Second || got.losses != "" {
			t.Fatalf("%+v, want a complete recording of a long backlog", got)
		}
		if got.drifts["near"] > 0.1 || got.drifts["far"] > 3 {
			t.Errorf("log times drift from the timestamps by %v s", got.drifts)
		}
	})
}

// Other clients take so much of the link that the recorder's readings come more than its patience apart.
func TestRecorderWaitsWhileTheSourceIsReachable(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		near, far := nearAndFar(r)
		const others = 40
		for i := range others {
			_, err := r.Client(near).Subscribe(t.Context(), callboard.Subscription{ID: "bulk", Condition: "true", Robots: []string{fmt.Sprint("bulk", i)}})
			r.Must(err)
		}
		publisher := r.Client(far)
		fields := map[string]any{}
		for _, name := range strings.Split("abcdefghijklmnop", "") {
			fields[name] = strings.Repeat("x", 250)
		}
		publishRound := func() {
			for i := range others {
				r.Must(publisher.Publish(t.Context(), callboard.Reading{Robot: fmt.Sprint("bulk", i), Fields: fields}))
			}
		}
		publishRound()
		time.AfterFunc(4*time.Second, func() {
			far.Cable.SetPath(near.Cable, memnet.Path{Kbit: 20})
			publishRound()
		})
		time.AfterFunc(50*time.Second, func() { far.Cable.SetPath(near.Cable, memnet.Path{}) })
		got := record(r, r.Client(near), 8*time.Second, "near", "far")
		if got.losses != "" || got.spans["far"] < 7.5 {
			t.Errorf("%+v, want 8 s of far", got)
		}
		if count := strings.Count(got.log, "still waiting"); count < 2 {
			t.Errorf("%d reports of progress in\n%s", count, got.log)
		}
	})
}

func TestRecorderSaysHowMuchOfTheEndIsMissing(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		near, far := nearAndFar(r)
		time.AfterFunc(3*time.Second, func() { far.Cable.SetPath(near.Cable, memnet.Path{Kbit: 100}) })
		got := recordUntil(r, r.Client(near), 40*time.Second, 6*time.Second)
		match := regexp.MustCompile(`^the last (\d+) s of far are missing, from \d\d:\d\d:\d\d UTC`).FindStringSubmatch(got.losses)
		if match == nil {
			t.Fatalf("the losses are %q", got.losses)
		}
		seconds, err := strconv.ParseFloat(match[1], 64)
		r.Must(err)
		if missing := 40 - got.spans["far"]; missing < 10 || math.Abs(seconds-missing) > 2 {
			t.Errorf("%.1f s are missing, and the losses are %q", missing, got.losses)
		}
	})
}
