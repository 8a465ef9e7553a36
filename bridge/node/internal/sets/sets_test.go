package sets

import "testing"

func TestSetAt(t *testing.T) {
	s := &tested{}
	s.add(10, 1)
	s.add(20, 2)
	s.add(21, 3)
	for version, want := range map[uint64]uint64{5: 1, 10: 1, 19: 1, 20: 2, 21: 3, 99: 3} {
		if got := s.by(version); got != want {
			t.Errorf("a reading tested by version %d belongs to set %d, expected %d", version, got, want)
		}
	}
}
