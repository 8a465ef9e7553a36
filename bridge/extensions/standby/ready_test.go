package standby

import "testing"

// The active dies at the first moment at which it reports that the standby is ready.
func TestReadyStandbyTakesOver(t *testing.T) {
	for lost := range 12 { // heartbeats that follow the join
		w := newWired(t, Config{})
		a, b := w.sides[A], w.sides[B]
		dead, beats := false, 0
		w.drops = func(m Message) bool {
			dead = dead || a.Ready()
			if _, beat := m.(*Beat); beat && b.Stands == In {
				beats++
				return dead || beats <= lost
			}
			return dead
		}
		for range 20 {
			w.run(1)
		}
		if !dead || !b.Active() {
			t.Errorf("%d heartbeats lost: reported ready: %v, taken over: %v", lost, dead, b.Active())
		}
	}
}
