package overlaytest

import (
	"slices"
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// play runs script commands that are separated by commas.
func (s *script) play(t *testing.T, text string) {
	t.Helper()
	for line := range strings.SplitSeq(text, ",") {
		if err := holds(func() { s.do(t, nil, strings.Fields(line)) }); err != nil {
			t.Fatalf("%s: %v", line, err)
		}
	}
}

// TestSkippedRange: an edge skips exactly the states in the range of a hello that precede its
// version. It skips nothing of a subscription that keeps all readings.
func TestSkippedRange(t *testing.T) {
	for name, c := range map[string]struct {
		subscribe string
		from, to  uint64
		event     bool // the client has had the event after the readings
		want      []string
	}{
		"states":         {"changes c a 2", 3, 5, true, []string{"#2,", "#5,"}},
		"no event since": {"changes c a 2", 3, 5, false, []string{"#2,", "#3,", "#4,", "#5,"}},
		"empty":          {"changes c a 2", 1, 1, true, []string{"#2,", "#3,", "#4,", "#5,"}},
		"no start":       {"changes c a 2", 0, 5, true, []string{"#2,", "#3,", "#4,", "#5,"}},
		"keep all":       {"subscribe c a 1", 3, 5, true, []string{"#2,", "#3,", "#4,", "#5,"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := &script{}
			s.play(t, "network 2 b1, attach c b2, "+c.subscribe+", settle, publish b1 1, settle, detach c, publish b1 4, robot b1 other away, settle, attach d b1, settle, hear c")
			p := s.client("c")
			if p.seen["~skipped-from.b1"], p.seen["~skipped-to.b1"] = c.from, c.to; c.event {
				p.seen["b1"] = s.client("d").seen["b1"]
			}
			s.play(t, "attach c b1, settle, period")
			var got []string
			for _, line := range p.heard {
				if f := strings.Fields(line); f[0] == "b1" {
					got = append(got, f[1])
				}
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("got %v, want %v: %q", got, c.want, p.heard)
			}
		})
	}
}

// TestUpdateInOutage: a state becomes false with its robot's away, although an update awaits
// its confirmation. It stays false if the robot returns and gives no reading.
func TestUpdateInOutage(t *testing.T) {
	s := &script{}
	s.play(t, "network 2 b1 every, attach c b2, changes c a 1, settle, publish b1 1, settle, cut b1 b2")
	p := s.client("c")
	believes := func() bool { return p.belief.states["a"]["rb1"].State }
	for i := 0; !p.processed.away["rb1"]; i++ {
		if i > convergePeriods || !believes() {
			t.Fatalf("period %d: the state is %v, and the robot is not away", i, believes())
		}
		s.play(t, "wait 1000, update c a "+[]string{"2", "3"}[i%2])
		s.step(1, &api.Tick{})
		s.play(t, "settle")
	}
	if believes() {
		t.Error("the state is true while the robot is away")
	}
	s.step(0, &api.RobotState{Robot: "rb1", State: protocol.RobotAway, Since: s.now})
	s.play(t, "robot b1 rb1 up, heal b1 b2, settle, period, period, period")
	if believes() || p.processed.away["rb1"] {
		t.Errorf("after the outage the state is %v and away is %v", believes(), p.processed.away["rb1"])
	}
}
