package viewer

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"callboard/bridge/recording/replay"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/playerlog"
	"callboard/subscribe/protocol"
)

func viewerOf(t *testing.T, c replay.Config) *Viewer {
	t.Helper()
	r, err := replay.New(c)
	if err != nil {
		t.Fatal(err)
	}
	defaults, err := scenario.Resolve(scenario.Inputs{})
	if err != nil {
		t.Fatal(err)
	}
	return New(r, c.Sources, defaults)
}

// longViewer has a pose each second from 0 to 8000 s, and scans only up to 10 s.
func longViewer(t *testing.T) *Viewer {
	t.Helper()
	return viewerOf(t, replay.Config{Sources: []replay.Source{logged(t, func(w *playerlog.Writer) {
		for i := range 8001 {
			writePose(t, w, float64(i), float64(i))
			if i > 10 {
				continue
			}
			h := player.Header{Addr: player.Addr{Robot: 6665, Interf: player.InterfaceLaser}, Type: player.Data, Subtype: iface.DataLaserScan, Timestamp: float64(i)}
			scan := &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{4, 3, 5}, Intensity: []uint8{0, 0, 0}}
			if err := w.Write(h, scan); err != nil {
				t.Fatal(err)
			}
		}
	})}})
}

func TestMomentHasASilentDevice(t *testing.T) {
	answer, err := longViewer(t).moment(t.Context(), []byte(`{"at": 500}`))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, p := range answer.([]*placed) {
		got = append(got, fmt.Sprintf("%s %v %s", p.Notification.Interface, p.At, p.Pose))
	}
	if want := []string{`laser 10 {"x":10,"y":0,"yaw":0}`, `position2d 500 {"x":500,"y":0,"yaw":0}`}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestExcerptHasAllItsReadings(t *testing.T) {
	answer, err := longViewer(t).matches(t.Context(), []byte(`{"at": 7000, "until": 8000, "subscriptions": [{"id": "a", "condition": "position.x >= 0"}]}`))
	if err != nil {
		t.Fatal(err)
	}
	e := answer.(*excerpt)
	if got, want := fmt.Sprint(e.Skipped, len(e.Notifications), e.Until), "6501 1000 7501"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if i := slices.IndexFunc(e.Notifications, func(p *placed) bool { return len(p.Notification.Reading) == 0 }); i >= 0 {
		t.Errorf("the match at %v has no reading", e.Notifications[i].At)
	}
}

func TestSearchEndsAfterItsSpan(t *testing.T) {
	v := longViewer(t)
	trials, err := v.findTrials(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	messages := 0 // the search asks for its end with each
	encoded := 0
	s := notificationSearch{viewer: v, subscriptions: []protocol.Subscription{{ID: "a", Condition: "position.x >= 0"}}}
	s.until = func() float64 {
		messages++
		return 100
	}
	s.wantsReading = func(_ string, _, at float64) bool { return at > 90 }
	s.take = func(p *placed) { encoded += min(1, len(p.Notification.Reading)) }
	if err := s.run(t.Context(), trials[0]); err != nil {
		t.Fatal(err)
	}
	if messages > 300 || encoded != 10 {
		t.Errorf("read %d messages and encoded %d; want at most 300, and 10", messages, encoded)
	}
}

func TestHorizonWaits(t *testing.T) {
	for name, c := range map[string]struct {
		robots []string
		lag    float64 // s, of a second device
		want   float64
	}{
		"for nothing":              {[]string{"r0"}, 0, 150},
		"for a lagging device":     {[]string{"r0"}, 200, 350},
		"not for another clock":    {[]string{"r0"}, -1e9, 150},
		"for a robot that is late": {[]string{"r0", "r1"}, 0, math.Inf(1)},
	} {
		h := newHorizon([]*stretch{{Robots: c.robots}})
		got := math.Inf(1)
		for stamp := 0.0; stamp < min(got, 1000); stamp++ {
			if h.isPassed(robotDevice{robot: "r0"}, stamp, 100) || h.isPassed(robotDevice{"r0", player.Addr{Index: 1}}, stamp-c.lag, 100) {
				got = stamp
			}
		}
		if got != c.want {
			t.Errorf("%s: ends at %v, want %v", name, got, c.want)
		}
	}
}

func TestMatchesAreWithinFromAndTo(t *testing.T) {
	v := viewerOf(t, replay.Config{Sources: []replay.Source{sawtooth(t)}, From: replay.Point{Set: true, Seconds: 18.5}, To: replay.Point{Set: true, Seconds: 30}})
	const rises = `{"id": "far", "condition": "position.x > 8", "trigger": "rising"}`
	answer, err := v.matches(t.Context(), []byte(`{"at": 1020, "until": 1080, "subscriptions": [`+rises+`]}`))
	if err != nil {
		t.Fatal(err)
	}
	var times []float64
	for _, p := range answer.(*excerpt).Notifications {
		times = append(times, p.At)
	}
	if want := []float64{1018.5, 1028.5}; !slices.Equal(times, want) {
		t.Errorf("matches at %v, want %v", times, want)
	}
	if answer, err = v.found(t.Context(), []byte(rises)); err != nil {
		t.Fatal(err)
	}
	const want = `{"marks":[{"robot":"r0","from":18.5,"to":18.5,"count":1},{"robot":"r0","from":28.5,"to":28.5,"count":1}],"notifications":2,"more":false}`
	if got := string(protocol.AppendJSON(nil, answer)); got != want {
		t.Errorf("found %s, want %s", got, want)
	}
}

func TestMomentCombinesSilentScanners(t *testing.T) {
	v := viewerOf(t, replay.Config{Sources: []replay.Source{logged(t, func(w *playerlog.Writer) {
		for index := range uint16(2) {
			h := player.Header{Addr: player.Addr{Robot: 6665, Interf: player.InterfaceLaser, Index: index}, Type: player.Ack, Subtype: iface.ReqLaserGetGeom}
			if err := w.Write(h, &iface.LaserGeom{}); err != nil {
				t.Fatal(err)
			}
		}
		for i := range 600 {
			stamp := float64(i) / 10
			writePose(t, w, stamp, 0)
			for index, distance := range []float32{0.5, 3} {
				if i > 20 {
					break
				}
				addr := player.Addr{Robot: 6665, Interf: player.InterfaceLaser, Index: uint16(index)}
				h := player.Header{Addr: addr, Type: player.Data, Subtype: iface.DataLaserScan, Timestamp: stamp}
				scan := &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{4, 5, distance}, Intensity: []uint8{0, 0, 0}}
				if err := w.Write(h, scan); err != nil {
					t.Fatal(err)
				}
			}
		}
	})}})
	lefts := func(at string) (all []string) {
		answer, err := v.moment(t.Context(), []byte(`{"at": `+at+`}`))
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range answer.([]*placed) {
			for _, m := range p.Notification.Subscriptions {
				if m.ID == "left" && p.Notification.Interface == "laser" {
					all = append(all, string(m.Values))
				}
			}
		}
		return slices.Compact(all)
	}
	for _, at := range []string{"2", "50"} {
		if got := lefts(at); !slices.Equal(got, []string{`{"left":0.5}`}) {
			t.Errorf("at %s s, the lefts are %q, want 0.5", at, got)
		}
	}
}
