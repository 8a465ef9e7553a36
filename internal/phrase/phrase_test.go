package phrase

import "testing"

func TestNatural(t *testing.T) {
	for _, c := range [][2]string{{"r2", "r10"}, {"a", "b"}, {"r", "r1"}, {"r01", "r2"}, {"r01", "r1"}, {"127.0.0.1:9", "127.0.0.1:10"}, {"x9y", "x9z"}, {"", "0"}} {
		if Compare(c[0], c[1]) >= 0 || Compare(c[1], c[0]) <= 0 || Compare(c[0], c[0]) != 0 {
			t.Errorf("%q is not before %q", c[0], c[1])
		}
	}
}
