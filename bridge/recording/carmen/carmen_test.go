package carmen

import (
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"testing"

	"callboard/internal/problem"
	"callboard/player"
)

// transcript lists a log's world poses, scans and problems.
func transcript(t *testing.T, log string) string {
	var out []string
	r := NewReader(strings.NewReader(log), "f", ReadLayout(strings.NewReader(log)))
	for m, err := r.Next(); err != io.EOF; m, err = r.Next() {
		switch p, ok := errors.AsType[*problem.Problem](err); {
		case len(out) > len(log):
			t.Fatal("the reader does not end")
		case ok:
			out = append(out, fmt.Sprintf("%d:%d ends=%t", p.Line, p.Column, p.Ends))
		case err != nil || !bounded(m.Time) || !m.Correction.Apply(m.Robot).Finite():
			t.Fatal(m, err)
		case m.Scan != nil:
			out = append(out, fmt.Sprintf("%v@%g", m.Scan.Ranges, m.Time))
		default:
			out = append(out, fmt.Sprintf("x=%.3g@%g", m.Correction.Apply(m.Robot).X, m.Time))
		}
	}
	return strings.Join(out, " ")
}

func odom(x, time float64) string { return fmt.Sprintf("ODOM %g 0 0 0 0 0 %g h %[2]g\n", x, time) }

func flaser(laser, robot, time float64) string {
	return fmt.Sprintf("FLASER 1 7 %g 0 0 %g 0 0 %g h %[3]g\n", laser, robot, time)
}

const config = " 0 -1 2 2 30 0.01 0 2 4 5 "

var logs = map[string][2]string{
	"raw":              {odom(1, 1) + flaser(1.1, 1.1, 2), "x=1@1 [7]@2"},
	"corrected":        {odom(1, 1) + flaser(11, 1, 2) + odom(2, 3) + odom(3, 4) + flaser(15, 3, 5), "x=11@1 [7]@2 x=12@3 x=15@4 [7]@5"},
	"pose after scan":  {odom(0, 4) + flaser(2, 2, 5) + odom(2, 0), "x=0@4 x=2@5 [7]@5"},
	"sparse odometry":  {odom(0, 1) + flaser(0, 0, 2) + flaser(3, 3, 3), "x=0@1 [7]@2 x=3@3 [7]@3"},
	"equal times":      {flaser(1, 1, 0) + odom(1, -482) + flaser(2, 2, 0) + odom(2, 1e38), "x=1@0 1:1 ends=false [7]@0 x=2@0.2 [7]@0.2"},
	"rounded times":    {flaser(1, 1, 1e6) + flaser(1, 1, 1e6) + flaser(1, 1, 1.00001e6), "x=1@1e+06 1:1 ends=false [7]@1e+06 x=1@1.0000002e+06 [7]@1.0000002e+06 x=1@1.0000004e+06 [7]@1.0000004e+06"},
	"rounded ipc":      {"RAWLASER1" + config + "0 1e9 h 1\nRAWLASER1" + config + "0 1e9 h 2\nRAWLASER1" + config + "0 1.00001e9 h 3\n", "[4 5]@1 [4 5]@2 [4 5]@3"},
	"wrapped first":    {flaser(1, 1, 4.29497e9) + flaser(2, 2, 1) + flaser(3, 3, 2), "x=1@1 1:1 ends=false [7]@1 x=2@1 [7]@1 x=3@2 [7]@2"},
	"wrapped odometry": {odom(1, 1) + odom(2, 4.29497e9) + odom(3, 2), "x=1@1 x=2@1 x=3@2"},
	"stray time":       {flaser(1, 1, 1) + flaser(2, 2, 9000) + flaser(3, 3, 2), "x=1@1 [7]@1 x=2@1 2:1 ends=false [7]@1 x=3@2 [7]@2"},
	"time jump":        {flaser(1, 1, 1) + flaser(2, 2, 9000) + flaser(3, 3, 9001), "x=1@1 [7]@1 x=2@9000 2:1 ends=false [7]@9000 x=3@9001 [7]@9001"},
	"backward scans":   {flaser(1, 1, 5) + flaser(2, 2, 4), "x=1@5 [7]@5 x=2@4 [7]@4"},
	"odometry jitter":  {odom(1, 5) + odom(2, 4.9) + odom(3, 6), "x=1@5 x=2@5 x=3@6"},
	"logger time":      {"RLASER 1 7 1 0 0 1 0 0 0 h 3\nRLASER 1 7 1 0 0 1 0 0 0 h 4\n", "x=1@3 [7]@3 x=1@4 [7]@4"},
	"remissions":       {"ROBOTLASER1" + config + "2 8 9 1.2 0 0 1 0 0 0 0 0 0 0 6 h 0\n", "x=1@6 [4 5]@6"},
	"early layout":     {"ROBOTLASER1" + config + "1.2 0 0 1 0 0 0 0 0 0 6 h 0\n", "x=1@6 [4 5]@6"},
	"raw laser":        {"RAWLASER3" + config + "0 6 h 0\n", "[4 5]@6"},
	"locale":           {"\ufeffODOM\t1,5 0 0 0 0 0 2,5 h 0\r\nNEFF 3\r\n", "x=1.5@2.5"},
	"CR line ends":     {"PARAM a 1\rPARAM b 2\r", "1:1 ends=false"},
	"truncated":        {odom(1, 1) + "FLASER 3 1", "x=1@1 2:11 ends=true"},
	"damaged":          {"FLASER 999999999999 1\nODOM 1 nan 0\n" + odom(1, 1), "1:8 ends=false 2:8 ends=false x=1@1"},
}

func TestReader(t *testing.T) {
	for name, c := range logs {
		if got := transcript(t, c[0]); got != c[1] || !Detect([]byte(c[0])) {
			t.Errorf("%s: got %s, want it detected and %s", name, got, c[1])
		}
	}
	if got := transcript(t, strings.Repeat("x", maxLine+9)+"\n"+odom(1, 1)); got != "1:1 ends=false x=1@1" {
		t.Errorf("long line: %s", got)
	}
}

func TestGeometry(t *testing.T) {
	for _, c := range []struct {
		log, tag string
		beams    int
		want     string // start and step in degrees, limit
		mount    player.Transform
	}{
		{"PARAM laser_front_laser_resolution 0.5\nPARAM robot_frontlaser_offset 0.1", "FLASER", 180, "-90 1 81", player.Transform{X: 0.1}},
		{"PARAM laser_front_laser_resolution 1\nPARAM robot_front_laser_max 5", "FLASER", 241, "-120 1 5", player.Transform{}},
		{"PARAM laser_laser1_resolution 1\nPARAM laser_laser1_fov 360", "FLASER", 360, "-180 1 81", player.Transform{}},
		{"PARAM robot_rearlaser_offset 0.2", "RLASER", 361, "-90 0.5 81", player.Transform{X: -0.2, Yaw: math.Pi}},
		{flaser(1.3, 1, 1) + flaser(2.3, 2, 2), "FLASER", 401, "-50 0.25 81", player.Transform{X: 0.3}},
	} {
		l, s := ReadLayout(strings.NewReader(c.log)), &Scan{Ranges: make([]float32, c.beams)}
		l.complete(c.tag, s)
		if got := fmt.Sprintf("%.4g %.4g %g", s.Start/degree, s.Step/degree, s.MaxRange); got != c.want || !near(l.Mount(c.tag), c.mount, 1e-9) {
			t.Errorf("%q: got %s at %v, want %s at %v", c.log, got, l.Mount(c.tag), c.want, c.mount)
		}
	}
}

func FuzzReader(f *testing.F) {
	for _, c := range logs {
		f.Add(c[0])
	}
	f.Fuzz(func(t *testing.T, log string) { transcript(t, log) })
}
