package overlaytest

import (
	"slices"
	"strings"
	"testing"
)

// wantEvents fails unless a client's events of a robot are exactly these, such as "away up".
func (s *script) wantEvents(t *testing.T, client, robot, want string) {
	t.Helper()
	var got []string
	for _, line := range s.client(client).heard {
		if state, found := strings.CutPrefix(line, robot+" of b1 is "); found {
			got = append(got, state)
		}
	}
	if !slices.Equal(got, strings.Fields(want)) {
		t.Errorf("%s got %q for %s, want %q", client, got, robot, want)
	}
}

func inBothModes(t *testing.T, name, network string, test func(*testing.T, *script)) {
	for _, mode := range []string{"", " every"} {
		t.Run(name+mode, func(t *testing.T) {
			s := &script{}
			s.play(t, network+mode)
			test(t, s)
		})
	}
}

func TestAvailabilityOfRemovedRobots(t *testing.T) {
	const restart = "kill b1, heal b1 b2"
	for _, removal := range []string{restart, "withdraw b1 r", "robot b1 r away, withdraw b1 r"} {
		inBothModes(t, removal, "network 2 b1", func(t *testing.T, s *script) {
			s.play(t, "robot b1 r up, settle, attach present b2, subscribe present a 1, attach absent b2, subscribe absent a 1, settle, period")
			s.play(t, "detach absent, "+removal+", settle, period")
			s.play(t, "attach near b1, subscribe near a 1, attach far b2, subscribe far a 1, settle, period")
			s.play(t, restart+", attach near b1, attach absent b1, settle, period")
			s.play(t, "cut b1 b2, period, period, period, period, period, heal b1 b2, settle, period")
			s.wantEvents(t, "present", "r", "away")
			s.wantEvents(t, "absent", "r", "away")
			s.wantEvents(t, "near", "r", "")
			s.wantEvents(t, "far", "r", "")

			s.play(t, "robot b1 r away, settle, period, attach late b2, subscribe late a 1, settle, period")
			s.wantEvents(t, "far", "r", "away")
			s.wantEvents(t, "late", "r", "away")
		})
	}
}

// Edges notice the start and the end of an outage at different times.
func TestAvailabilityWhileRoaming(t *testing.T) {
	const (
		outage = "cut b1 b2, cut b1 b3, period, period, period, period, period, "
		ending = "heal b1 b2, heal b1 b3, heal b2 b3, settle, period, period"
		early  = "cut b1 b2, period, period, period, period, period, cut b1 b3, roam c b3, settle, "
		late   = outage + "kill b1, heal b1 b2, settle, period, roam c b3, settle, "
	)
	for name, c := range map[string]struct{ script, want string }{
		"edge has not noticed the start": {early + "period, period, period, period, period, kill b1, " + ending, "away up"},
		"edge never notices it":          {early + ending, "away up"},
		"edge has not noticed the end":   {late + ending, "away up"},
		"edge stays cut off":             {late + "period, period, period", "away up away"},
	} {
		inBothModes(t, name, "network 3 b1 +b1-b3", func(t *testing.T, s *script) {
			s.play(t, "cut b2 b3, settle, attach c b2, subscribe c a 1, attach d b3, subscribe d a 1, settle, period, publish b1 1, settle")
			s.play(t, c.script)
			s.wantEvents(t, "c", "rb1", c.want)
		})
	}
}
