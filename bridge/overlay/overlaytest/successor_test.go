package overlaytest

import (
	"testing"

	"callboard/bridge/overlay/api"
)

// A client never hears of its first key, and learns a newer stamp at another edge. Its first edge
// then ends that key, but the unsubscribe is lost. So the source names it as the successor.
func TestSuccessorWithTombstone(t *testing.T) {
	for _, mode := range []string{"every", "registry=b3"} {
		t.Run(mode, func(t *testing.T) {
			var s backupScript
			s.play(t, "network 3 b1 "+mode+", attach d b1, subscribe d a 1, attach c b2, subscribe c a 1, detach c, settle, period")
			s.play(t, "knows d b1 50, roam d b1, settle, period") // b1 takes a new stamp
			s.play(t, "cut b1 b2, cut b2 b3, attach c b3, subscribe c b 1, period, period, roam c b2, heal b2 b3, settle, heal b1 b2")
			for range 8 {
				s.play(t, "period")
			}
			received := 0
			s.client("c").told = func(*api.Notify) { received++ }
			s.play(t, "publish b1 1, settle")
			if received != 1 {
				t.Errorf("the client got %d notifications, want 1\n%s", received, &s.out)
			}
		})
	}
}
