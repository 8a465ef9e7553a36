package input

import "testing"

// After a silence, an input resumes 2 s late. Rules call it silent while it is in a burst.
func TestOnlyAShrinkingDelayIsABurst(t *testing.T) {
	for gain, want := range map[float64]bool{0: false, 0.00002: false, 0.02: true} {
		record := &Record{Live: true, Server: RealServer}
		in := &Input{}
		record.Add(in)
		for i := range 20 {
			stamp := 100 + 0.1*float64(i)
			record.Take(in, stamp, stamp)
		}
		for i := range 10 {
			stamp := 102 + 0.1*float64(i)
			record.Take(in, stamp, stamp+2-gain*float64(i))
		}
		if got := in.InBurst(); got != want {
			t.Errorf("gaining %v s with each reading: in a burst %v, want %v", gain, got, want)
		}
	}
}
