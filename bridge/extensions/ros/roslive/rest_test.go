package roslive

import (
	"math"
	"strings"
	"testing"
	"time"

	"callboard/internal/rosdef"
	"callboard/player/iface"
)

func TestRestWindow(t *testing.T) {
	alternating := func(i int, size float64) float64 { return size * float64(i%2*2-1) }
	for _, tt := range []struct {
		name   string
		change func(i int, s *motionSample)
		want   string // in the verdict on the last of ten samples, 50 ms apart
	}{
		{"still", func(int, *motionSample) {}, ""},
		{"noisy", func(i int, s *motionSample) { s.velocity.Px = alternating(i, 0.04) }, ""},
		{"braked", func(i int, s *motionSample) { s.velocity.Px = max(0, 0.4-0.1*float64(i)) }, ""},
		{"braking", func(i int, s *motionSample) { s.velocity.Px = max(0, 0.8-0.1*float64(i)) }, "m/s"},
		{"creeping", func(_ int, s *motionSample) { s.velocity.Py = 0.03 }, "0.03 m/s"},
		{"turning", func(_ int, s *motionSample) { s.velocity.Pa = -0.06 }, "-0.06 rad/s"},
		{"rocking", func(i int, s *motionSample) { s.velocity.Px = alternating(i, 0.07) }, "0.07 m/s"},
		{"NaN", func(_ int, s *motionSample) { s.velocity.Px = math.NaN() }, "NaN m/s"},
		{"no velocity", func(i int, s *motionSample) { s.pose.Px = 0.01 * float64(i) }, "0.040 m"},
		{"yaw at pi", func(i int, s *motionSample) { s.pose.Pa = alternating(i/3, math.Pi) }, ""},
		{"late", func(_ int, s *motionSample) { s.measuredAt = s.measuredAt.Add(-time.Second) }, "late"},
		{"burst", func(_ int, s *motionSample) { s.measuredAt = time.Unix(2, 0) }, "too little"},
	} {
		w := restWindow{since: time.Unix(1, 0)}
		var got string
		for i := range 10 {
			s := motionSample{measuredAt: w.since.Add(time.Duration(i) * 50 * time.Millisecond)}
			tt.change(i, &s)
			got = w.add(s)
		}
		if (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestDelayGaugeFollowsDriftButNotBacklog(t *testing.T) {
	var g delayGauge
	now := time.Unix(1, 0)
	difference := time.Hour
	for range 100_000 {
		now = now.Add(time.Second)
		difference += 100 * time.Microsecond
		g.measure(now, difference)
		if g.delay != 0 {
			t.Fatalf("drift counts as a delay of %v", g.delay)
		}
	}
	g.measure(now, difference+3*time.Second)
	if g.delay != 3*time.Second {
		t.Errorf("got a delay of %v, want 3 s", g.delay)
	}
}

func FuzzDriveMessages(f *testing.F) {
	f.Add(appendTwist(nil, rosdef.CDR, twistStamped, 1, iface.Pose2D{Px: 1}), true)
	f.Add(appendTwist(nil, rosdef.ROS1, twistPlain, 0, iface.Pose2D{Pa: 1}), false)
	f.Fuzz(func(t *testing.T, data []byte, cdr bool) {
		encoding := rosdef.ROS1
		if cdr {
			encoding = rosdef.CDR
		}
		if _, err := decodeOdometry(data, encoding); err == nil && len(data) < 700 {
			t.Errorf("%d bytes count as odometry", len(data))
		}
		for _, twistType := range []string{twistPlain, twistStamped} {
			m, err := decodeTwist(data, encoding, twistType)
			v := m.velocity
			if err != nil || math.IsNaN(v.Px+v.Py+v.Pa) {
				continue
			}
			again, err := decodeTwist(appendTwist(nil, encoding, twistType, 1, v), encoding, twistType)
			if again.velocity != v || !again.planar || err != nil {
				t.Errorf("%v became %v, %v", v, again, err)
			}
		}
	})
}
