//go:build !quick

package chart

import (
	"bytes"
	"fmt"
	"image/color"
	"image/png"
	"testing"

	"callboard/bridge/recording/query"
	"callboard/sim"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
)

// addTrial appends a trial of 9 s in which a robot matches from 1 s to 2 s, and has a value at 3 s.
func addTrial(t *testing.T, trials []Trial, start float64, walls []sim.Outline) []Trial {
	t.Helper()
	asked := []protocol.Subscription{{ID: "a", Condition: "laser.min < 1"}}
	q, err := query.New(query.Config{Subscriptions: asked, Spans: true})
	if err != nil {
		t.Fatal(err)
	}
	d, err := New(Config{Query: q, Subscriptions: asked, Values: []Value{{"x", "laser.min"}}, Walls: walls, Scans: walls == nil, Earlier: trials})
	if err != nil {
		t.Fatal(err)
	}
	d.Sink("r0").Span(0, start+1, start+2)
	d.robots[0].series[0].add(start+3, 7)
	d.robots[0].path.add(0, 0, 0)
	return append(trials, Trial{File: fmt.Sprint(len(trials), ".log"), Chart: d, Start: start, First: start, Last: start + 9})
}

func TestTrialsCountFromTheirOwnStart(t *testing.T) {
	trials := addTrial(t, addTrial(t, nil, 4, nil), 1.7e9, nil)
	if trials[0].Chart.floor.scans != trials[1].Chart.floor.scans {
		t.Error("the trials collect their scans in separate maps")
	}
	all := combine(trials)
	if first, last := all.times(); first != 0 || last != 9 {
		t.Errorf("the axis is from %v to %v, expected 0 to 9", first, last)
	}
	for _, r := range all.robots {
		if r.spans[0].all[0] != [2]float64{1, 2} || r.series[0].dots[0] != (dot{3, 7}) {
			t.Errorf("%s has the matches %v and the values %v", r.name, r.spans[0].all, r.series[0].dots)
		}
	}
}

func TestTrialsAreDrawnInTheirOwnWalls(t *testing.T) {
	const title = "paths and match locations"
	for _, c := range []struct {
		rooms  []float64 // the width of each trial's room
		titles []string
	}{
		{[]float64{1, 1}, []string{title}},
		{[]float64{1, 2, 1}, []string{title + ": 0.log, 2.log", title + ": 1.log"}},
		{[]float64{1, 2, 3, 4}, []string{title + ": 0.log", title + ": 1.log", title + ": 2.log", title + ": 3.log"}},
		{[]float64{1, 2, 3, 4, 5}, []string{title}},
	} {
		var trials []Trial
		for _, width := range c.rooms {
			trials = addTrial(t, trials, 0, []sim.Outline{{Points: []sim.Point{{}, {X: width}}}})
		}
		all := combine(trials)
		var titles []string
		for _, p := range all.panels() {
			if !p.timed {
				titles = append(titles, p.plot.Title.Text)
			}
		}
		if diff := cmp.Diff(c.titles, titles); diff != "" {
			t.Errorf("panels for the rooms %v (-want +got):\n%s", c.rooms, diff)
		}
		for i, r := range all.robots {
			if hasWalls := r.floor != nil; hasWalls != (len(c.rooms) <= MaxFloors) {
				t.Errorf("of the rooms %v, %s has walls: %t", c.rooms, r.name, hasWalls)
			} else if hasWalls && r.floor.walls[0][1].X != c.rooms[i] {
				t.Errorf("of the rooms %v, %s is drawn in %v", c.rooms, r.name, r.floor.walls)
			}
		}
	}
}

// Many trials are drawn as a heat map, in which one high reading among low ones is visible.
func TestSpikeOfOneTrialIsDrawn(t *testing.T) {
	var trials []Trial
	for range maxLines + 1 {
		trials = addTrial(t, trials, 0, nil)
	}
	values := &trials[0].Chart.robots[0].series[0]
	values.add(3.0001, 100)
	values.add(3.0002, 7)
	values.add(9, 7)
	var out bytes.Buffer
	if err := combine(trials).draw(&out, false); err != nil {
		t.Fatal(err)
	}
	picture, err := png.Decode(&out)
	if err != nil {
		t.Fatal(err)
	}
	for y := range picture.Bounds().Dy() {
		for x := range drawnWidth - legendWide - 24 {
			c := color.NRGBAModel.Convert(picture.At(x, y)).(color.NRGBA)
			if isYellow := int(c.G)-int(c.B) > 40 && int(c.R)-int(c.G) < 30 && c.R > c.G; isYellow {
				return
			}
		}
	}
	t.Error("no pixel has the colour of the highest value")
}

func TestFileLabels(t *testing.T) {
	const long = "corridor-with-the-new-controller"
	for _, c := range []struct{ files, want []string }{
		{[]string{"/data/monday.log"}, []string{"monday.log"}},
		{[]string{"data/trial-1.log", "data/trial-10.log"}, []string{"trial-1.log", "trial-10.log"}},
		{[]string{"data/run1/robot.log", "data/run2/robot.log"}, []string{"run1/robot.log", "run2/robot.log"}},
		{[]string{long + "-seed-1.log", long + "-seed-10.log"}, []string{"…1…", "…10…"}},
		{[]string{"fast/" + long + ".log", "slow/" + long + ".log"}, []string{"fast…", "slow…"}},
		{[]string{long + ".log", long + ".log"}, []string{long + ".log", long + ".log"}},
	} {
		var trials []Trial
		for _, file := range c.files {
			trials = append(trials, Trial{File: file})
		}
		if diff := cmp.Diff(c.want, fileLabels(trials)); diff != "" {
			t.Errorf("labels of %q (-want +got):\n%s", c.files, diff)
		}
	}
}
