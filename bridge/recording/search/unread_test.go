package search_test

import (
	"bytes"
	"math"
	"testing"
	"time"

	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
)

// unreadRun is a recording of 300 steps of 0.1 s, in each of which a device sends a message that gives no reading.
type unreadRun struct {
	first, last int // the steps with odometry
	interf      player.Interface
	robot       string // of that device
	clock       func(step int) float64
	hasArrivals bool
}

func (u unreadRun) file(t *testing.T) *recording.File {
	var out bytes.Buffer
	w, err := recording.NewMCAPWriter(recording.MCAPConfig{W: &out, Plain: true})
	if err != nil {
		t.Fatal(err)
	}
	var now time.Time
	write := func(rec recording.Record) {
		rec.Logged = now
		if err := w.Write(&rec); err != nil {
			t.Fatal(err)
		}
	}
	send := func(d *player.Device, stamp float64, payload any) {
		header := player.Header{Addr: d.Addr, Type: player.Data, Subtype: 1, Timestamp: stamp}
		write(recording.Record{Kind: recording.Data, Robot: d.Robot, Device: d, Header: header, Payload: payload})
	}
	base := &player.Device{Addr: player.Addr{Robot: 6665, Interf: player.InterfacePosition2D}, Robot: "a"}
	other := &player.Device{Addr: player.Addr{Robot: 6665, Interf: u.interf}, Robot: u.robot}
	devices := []*player.Device{base, other}
	if u.robot != base.Robot {
		other.Addr.Robot++
		devices = devices[:1]
		write(recording.Record{Kind: recording.Up, Robot: u.robot, Devices: []*player.Device{other}})
	}
	write(recording.Record{Kind: recording.Up, Robot: base.Robot, Devices: devices})
	for step := 1; step <= 300; step++ {
		if u.hasArrivals { // the simulation runs at 5 times real time
			now = time.Unix(2e9, 0).Add(time.Duration(step) * 20 * time.Millisecond)
		}
		if u.first <= step && step <= u.last {
			send(base, float64(step)/10, &iface.Position2DData{})
		}
		if u.interf == player.InterfaceSonar {
			send(other, u.clock(step), &iface.SonarData{Ranges: []float32{2}})
		} else {
			send(other, u.clock(step), &iface.CameraData{})
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return bytesOf(t, "run.mcap", out.Bytes())
}

func TestMessagesWithoutReadingsLowerCoverage(t *testing.T) {
	clocks := map[string]func(int) float64{
		"the same": func(step int) float64 { return float64(step) / 10 },
		"Unix":     func(step int) float64 { return 1.7e9 + float64(step)/10 },
		"faster":   func(step int) float64 { return 1.7e9 + float64(step) },
		"set late": func(step int) float64 { return 1.7e9*float64(min(1, step-1)) + float64(step)/10 },
	}
	cases := []struct {
		name        string
		first, last int
		from, to    *float64
		want        float64
	}{
		{name: "complete", first: 1, last: 300, want: 1},
		{name: "complete in a range", first: 1, last: 300, from: new(10.0), to: new(20.0), want: 1},
		{name: "ends early", first: 1, last: 60, want: 0.2},
		{name: "ends in the range", first: 1, last: 60, to: new(12.0), want: 0.5},
		{name: "ends after the range", first: 1, last: 60, to: new(5.0), want: 1},
		{name: "starts late", first: 241, last: 300, want: 0.2},
		{name: "starts in the range", first: 241, last: 300, from: new(18.0), want: 0.5},
		{name: "starts before the range", first: 241, last: 300, from: new(25.0), want: 1},
		{name: "lacks both ends", first: 121, last: 180, want: 0.2},
	}
	sources := []unreadRun{
		{interf: player.InterfaceSonar, robot: "a"},
		{interf: player.InterfaceCamera, robot: "a"},
		{interf: player.InterfaceCamera, robot: "a", hasArrivals: true},
		{interf: player.InterfaceCamera, robot: "b"},
	}
	for _, c := range cases {
		for name, clock := range clocks {
			for _, run := range sources {
				run.first = c.first
				run.last = c.last
				run.clock = clock
				rules := judge.Rule{Robots: []string{"a"}}.Rules([]string{"position.stall"}, nil)
				q, err := query.New(query.Config{Rules: rules, From: c.from, To: c.to})
				if err != nil {
					t.Fatal(err)
				}
				s, err := search.New(search.Config{Sources: []search.Source{{File: run.file(t)}}, Query: q})
				if err != nil {
					t.Fatal(err)
				}
				result, err := s.Run(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				got := result.Verdict.Rules[0]
				if math.Abs(got.Coverage.Share-c.want) > 0.06 || (got.Outcome == judge.Pass) != (c.want == 1) {
					t.Errorf("%s, %v of %s on %s clock, arrivals %t: %v at %.3f, want a coverage of %v",
						c.name, run.interf, run.robot, name, run.hasArrivals, got.Outcome, got.Coverage.Share, c.want)
				}
			}
		}
	}
}
