package subscribe_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"

	"github.com/google/go-cmp/cmp"
)

// tickWorld connects sessions to a live stage, or to an Offline.
type tickWorld struct {
	t        *testing.T
	matcher  *subscribe.Matcher
	offline  *subscribe.Offline
	stage    *proximity.Stage
	now      time.Duration
	sessions []*subscribe.Session // of robots a, b, c…
	keys     subscribe.Key
	got      []string
}

var tickDevices = []*player.Device{sensor(player.InterfacePosition2D, 0), sensor(player.InterfaceLaser, 0), sensor(player.InterfaceLaser, 1)}

func newTickWorld(t *testing.T, robots int, c proximity.Config, offline bool) *tickWorld {
	m, err := subscribe.New(subscribe.Config{Proximity: c, Zones: map[string][][2]float64{"dock": {{0, -1}, {3, -1}, {3, 1}, {0, 1}}}})
	if err != nil {
		t.Fatal(err)
	}
	w, newSession := &tickWorld{t: t, matcher: m, stage: proximity.NewStage(c), offline: m.NewOffline()}, m.NewSession
	if offline {
		newSession = w.offline.NewSession
	}
	for i := range robots {
		name := string(rune('a' + i))
		s := newSession(subscribe.SessionConfig{
			Robot: name, Initial: true, Clock: func() float64 { return w.now.Seconds() },
			Report: func(r proximity.Report) { w.stage.Report(r, w.now) },
			Failed: func(f subscribe.Failure) { t.Error(f) },
			Emit: func(m *subscribe.Matched) {
				for _, k := range m.Matches {
					line := fmt.Sprint(name, " ", m.Time, string(k.Subscriptions[0].Values))
					if state := k.Subscriptions[0].State; state != nil {
						line += fmt.Sprint(" ", *state)
					}
					w.got = append(w.got, line)
				}
			},
		})
		s.Up(tickDevices)
		w.sessions = append(w.sessions, s)
	}
	return w
}

func (w *tickWorld) install(spec protocol.Subscription) {
	spec.ID = "s"
	sub, problem := w.matcher.Compile(spec)
	if problem != nil {
		w.t.Fatal(problem)
	}
	w.keys++
	w.matcher.Install(w.keys, []*subscribe.Subscription{sub})
	for _, s := range w.sessions {
		s.Prime()
	}
}

func (w *tickWorld) wait(d time.Duration) {
	w.now += d
	w.offline.Advance()
	for f := w.stage.Next(w.now); f != nil; f = w.stage.Next(w.now) {
		for _, s := range w.sessions {
			s.Tick(f)
		}
	}
}

// send gives a robot a pose at x = value (device 0), or a scan of that range.
func (w *tickWorld) send(robot, device int, at, value float64) {
	var payload any = odometry(value, 0, 0)
	if device > 0 {
		payload = halfCircle(float32(value))
	}
	w.sessions[robot].Arrive(player.Reading{Device: tickDevices[device], Subtype: 1, Time: at, Payload: payload})
	w.wait(0)
}

func (w *tickWorld) expect(want ...string) {
	w.t.Helper()
	w.offline.Settle()
	w.wait(3 * time.Second)
	if diff := cmp.Diff(want, w.got); diff != "" {
		w.t.Fatalf("notifications (-want +got):\n%s", diff)
	}
	w.got = nil
}

type timedPose struct {
	ms      int
	x, scan float64
}

const everyProximityName = `[nearest.distance, distance_to(nearest.robot), neighbours(2), occupancy("dock"), pose.x, laser.ranges[0], count_over(laser.min > 3, 0.5), count_over(neighbors(2) > 1, 99)]`

// allPairs computes everyProximityName naively for every tick up to 3 s.
func allPairs(runs [][]timedPose) (want []string) {
	crowded := make([]int, len(runs))
	for tick := 0; tick <= 3000; tick += 100 {
		now, far := make([]timedPose, len(runs)), make([]int, len(runs))
		for i, run := range runs {
			for _, p := range run {
				if p.ms <= tick {
					if now[i] = p; p.ms >= tick-500 && p.scan > 3 {
						far[i]++
					}
				}
			}
		}
		for i, p := range now {
			name, nearest, near, docked := 'a', math.Inf(1), -1, 0
			for j, q := range now {
				d := math.Abs(p.x - q.x)
				if j != i && d < nearest {
					name, nearest = rune('a'+j), d
				}
				if d <= 2 {
					near++
				}
				if q.x <= 3 {
					docked++
				}
			}
			if near > 1 {
				crowded[i]++
			}
			if near > 0 && p.scan > 1 || docked > 3 {
				want = append(want, fmt.Sprintf(`%c %v{"n":"%c","v":[%v,%v,%v,%v,%v,%v,%v,%v]}`,
					'a'+i, float64(tick)/1000, name, nearest, nearest, near, docked, p.x, p.scan, far[i], crowded[i]))
			}
		}
	}
	return want
}

func TestTicksEqualAllPairsInAnyOrder(t *testing.T) {
	for seed := range uint64(60) {
		random, runs := rand.New(rand.NewPCG(seed, 0)), make([][]timedPose, 6)
		for i := range runs {
			for ms := 0; ms < 3000; ms += 25 * (1 + random.IntN(8)) {
				runs[i] = append(runs[i], timedPose{ms, float64(random.IntN(10)), float64(1 + random.IntN(5))})
			}
			runs[i] = append(runs[i], timedPose{3000, 1, 2})
		}
		offline := seed%2 == 0
		w := newTickWorld(t, len(runs), proximity.Config{Lateness: 2 * time.Second}, offline)
		w.install(protocol.Subscription{Condition: `neighbours(2) > 0 && laser.min > 1 || occupancy("dock") > 3`, Select: map[string]string{"n": "nearest.robot", "v": everyProximityName}})
		sent := make([]int, len(runs))
		for turn := range 1000 {
			if turn == 1 {
				w.wait(time.Second)
			}
			i := random.IntN(len(runs))
			for burst := 1 + random.IntN(int(seed)+1); burst > 0 && sent[i] < 2*len(runs[i]); burst-- {
				p, device := runs[i][sent[i]/2], (sent[i]+i)%2
				w.send(i, device, float64(p.ms)/1000, []float64{p.x, p.scan}[device])
				if sent[i]++; offline && sent[i] == 2*len(runs[i]) {
					w.sessions[i].Down()
				}
			}
		}
		w.expect(allPairs(runs)...)
	}
}

func TestTickPolicies(t *testing.T) {
	const near = "nearest.distance < 2"
	for i, c := range []struct {
		spec protocol.Subscription
		want []string
	}{
		{protocol.Subscription{Condition: near}, []string{"a 0.1", "a 0.2", "a 0.3", "a 0.5"}},
		{protocol.Subscription{Condition: near, Trigger: "rising"}, []string{"a 0.1", "a 0.5"}},
		{protocol.Subscription{Condition: near, Trigger: "change"}, []string{"a 0 false", "a 0.1 true", "a 0.4 false", "a 0.5 true"}},
		{protocol.Subscription{Condition: near, For: 0.2}, []string{"a 0.3"}},
		{protocol.Subscription{Condition: near, MinInterval: 0.3}, []string{"a 0.1", "a 0.5"}},
		{protocol.Subscription{Condition: "nearest.distance > prev.nearest.distance"}, []string{"a 0.4"}},
		{protocol.Subscription{Condition: near + " && moved(0.3) < 1"}, []string{"a 0.3", "a 0.5"}},
		{protocol.Subscription{Condition: near + " && age(laser) > 0.25"}, []string{"a 0.3", "a 0.5"}},
		{protocol.Subscription{Condition: `let nearest = distance_to("b"); nearest > 2`}, []string{"a 0", "a 0.4"}},
		{protocol.Subscription{Condition: `distance_to("away") >= 0`}, nil},
		{protocol.Subscription{Condition: "nearest.distance > laser.min"}, []string{"a 0", "a 0.4"}},
		{protocol.Subscription{Condition: "nearest.distance > laser.min", Devices: []string{"laser:0"}}, nil},
		{protocol.Subscription{Condition: "nearest.distance > laser.min", Devices: []string{"laser:1"}}, []string{"a 0", "a 0.4"}},
		{protocol.Subscription{Condition: "time == 0.3", Select: map[string]string{"n": "nearest.robot"}}, []string{`a 0.3{"n":"b"}`}},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			w := newTickWorld(t, 2, proximity.Config{}, true)
			c.spec.Robots = []string{"a"}
			w.install(c.spec)
			for round := range 2 { // time resets
				w.send(0, 1, -0.01*float64(round), 6)
				w.send(0, 2, -0.01*float64(round), 3)
				for step, x := range []float64{5, 1, 1, 1, 5, 1} {
					w.send(0, 0, float64(step)/10, 0)
					w.send(1, 0, float64(step)/10, x)
				}
				w.send(0, 1, 0.55, 6) // from 0, the laser's step back would be jitter
			}
			w.expect(append(c.want, c.want...)...)
		})
	}
}

var tooClose = protocol.Subscription{Condition: "nearest.distance < 2", Trigger: "change"}

func TestTickStatesEnd(t *testing.T) {
	w := newTickWorld(t, 2, proximity.Config{Stale: time.Second}, false)
	w.install(tooClose)
	w.send(0, 0, 0, 0)
	w.send(1, 0, 0, 1)
	w.expect("a 0 true", "b 0 true")
	w.send(0, 0, 1, 0)
	w.send(0, 0, 2, 0)
	w.expect("a 1.1 false", "b 1.1 false")
	w.send(1, 0, 2.1, 1)
	w.expect("a 2.1 true", "b 2.1 true")
	w.sessions[1].Down()
	w.send(0, 0, 2.2, 0)
	w.expect("b 2.1 false", "a 2.2 false")
}

func TestTicksInPausedWorld(t *testing.T) {
	w := newTickWorld(t, 2, proximity.Config{}, false)
	w.send(0, 1, 12.34, 1)
	w.sessions[0].Flush()
	w.send(0, 0, 12.34, 0)
	w.send(1, 0, 12.34, 1)
	w.install(protocol.Subscription{Condition: `nearest.robot == "a"`})
	w.expect()
	w.install(tooClose)
	w.expect("a 12.4 true", "b 12.4 true")
	w.install(protocol.Subscription{Condition: "nearest.distance == laser.min", Initial: true})
	w.expect("a 12.4")
	w.send(1, 0, 12.4, 5)
	w.expect("a 12.4 false", "b 12.4", "b 12.4 false")
}

func TestTicksByArrival(t *testing.T) {
	w := newTickWorld(t, 2, proximity.Config{Arrival: true}, false)
	w.install(tooClose)
	for step := range 2 {
		w.wait(70 * time.Millisecond)
		w.send(0, 0, float64(step), 0)
		w.send(1, 0, 1e9+float64(step), 1)
	}
	w.expect("a 0.1 true", "b 0.1 true")
}

func TestTicksOnSeparateClocks(t *testing.T) {
	w := newTickWorld(t, 2, proximity.Config{}, true)
	w.install(protocol.Subscription{Condition: "nearest.distance < 0.5 && laser.min < 2", Trigger: "rising"})
	for step := range 30 {
		w.wait(100 * time.Millisecond)
		for robot, at := range []float64{float64(step) / 10, 30 + float64(step)/10} {
			w.send(robot, 1, at, float64(3-2*(step/20)))
			w.send(robot, 0, at, 0.2*float64(robot))
		}
	}
	w.expect("a 2", "b 32") // each on its own clock
}

func TestPassingParkedRobot(t *testing.T) {
	w := newTickWorld(t, 2, proximity.Config{}, true)
	w.install(protocol.Subscription{Condition: "nearest.distance < 0.45", Robots: []string{"a"}})
	for step := range 51 {
		if step%50 == 0 {
			w.send(1, 0, float64(step)/10, 4)
		}
		w.send(0, 0, float64(step)/10, float64(step)/10)
	}
	w.expect("a 3.6", "a 3.7", "a 3.8", "a 3.9", "a 4", "a 4.1", "a 4.2", "a 4.3", "a 4.4")
}

func TestRobotPatterns(t *testing.T) {
	w := newTickWorld(t, 4, proximity.Config{}, true)
	w.install(protocol.Subscription{Condition: `distance_to("[acd]") == 2 && neighbours(2, "[acd]") == 1`, Robots: []string{"a"},
		Select: map[string]string{"v": `[distance_to("*"), distance_to("a*") >= 0 ? 1 : -1, distance_to("a"), neighbors(9, "[b-c]"), neighbours(9, "x*"), neighbours(9)]`}})
	for robot := range 4 {
		w.send(robot, 0, 0, float64(robot))
	}
	w.expect(`a 0{"v":[1,-1,0,2,0,3]}`)
}
