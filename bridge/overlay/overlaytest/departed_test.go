package overlaytest

import (
	"slices"
	"strings"
	"testing"
)

func periods(count int) string { return strings.Repeat("period, ", count) + "settle" }

// The session time is 8 s, so a departed robot is forgotten after 10 s at most.
func TestForgettingARobotIsNoEvent(t *testing.T) {
	for _, removal := range []string{"withdraw b1 r", "withdraw b1 r, kill b1, heal b1 b2", "kill b1, heal b1 b2"} {
		inBothModes(t, removal, "network 2 b1 keep=8", func(t *testing.T, s *script) {
			s.play(t, "robot b1 r up, robot b1 r away laser:0, settle, attach present b2, subscribe present a 1, attach absent b2, subscribe absent a 1, settle, period")
			s.play(t, "detach absent, "+removal+", settle, period, attach late b2, subscribe late a 1, "+periods(4))
			s.play(t, "attach absent b2, "+periods(12))
			for _, a := range s.brokers[0].b.RosterSince(0).Robots {
				if a.Robot != "rb1" {
					t.Errorf("the roster still has %s", a.Robot)
				}
			}
			s.wantEvents(t, "present", "r", "away")
			s.wantEvents(t, "absent", "r", "away")
			if heard := s.client("late").heard; slices.ContainsFunc(heard, func(line string) bool { return strings.HasPrefix(line, "r ") }) {
				t.Errorf("a later client was told %q", heard)
			}
			s.play(t, "robot b1 r up, settle, period")
			s.wantEvents(t, "present", "r", "away up")
		})
	}
}

func TestEdgeThatMissedARemovalReportsIt(t *testing.T) {
	inBothModes(t, "", "network 2 b1 keep=8", func(t *testing.T, s *script) {
		s.play(t, "robot b1 r up, settle, attach c b2, subscribe c a 1, settle, period")
		s.play(t, "cut b1 b2, withdraw b1 r, "+periods(12)+", heal b1 b2, "+periods(4))
		s.wantEvents(t, "c", "r", "away")
		s.wantEvents(t, "c", "rb1", "away up")
	})
}
