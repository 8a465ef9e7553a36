package temporal

import (
	"math"
	"math/rand/v2"
	"testing"
)

type endlessBudget struct{}

func (endlessBudget) Reserve(int) bool { return true }

// A series that resumes a trace, on a clock that is then set, has the values of one without a break.
func TestTraceContinuesASeries(t *testing.T) {
	const period, step = 1e5, 30e6
	random := rand.New(rand.NewPCG(1, 1))
	resumed := 0
	for range 3000 {
		w := &Window{Function: Count + Function(random.IntN(5)), Far: 2e6}
		if w.Function != Count && random.IntN(3) == 0 {
			w.Far = math.Inf(1)
		}
		share := []float64{0.05, 0.95}[random.IntN(2)]
		draw := func(share float64) float64 { return math.Floor(random.Float64() + share) }
		var whole, broken Series
		now := 0.0
		for ; now < 5e6; now += period {
			whole.Add(w, now, draw(share), draw(0.1), endlessBudget{})
		}
		trace := whole.Trace(w, whole.Latest())
		if trace.IsOpen {
			continue
		}
		resumed += len(trace.Times)
		broken.Resume(w, trace, now, endlessBudget{})
		broken.Shift(w, step)
		for ; now < 9e6; now += period {
			x := draw(share)
			y := draw(0.1)
			whole.Add(w, now, x, y, endlessBudget{})
			broken.Add(w, now+step, x, y, endlessBudget{})
			want := whole.Value(w, now)
			if got := broken.Value(w, now+step); got != want && !(math.IsNaN(got) && math.IsNaN(want)) {
				t.Fatalf("%+v with %+v is %v at %v, want %v", w, trace, got, now, want)
			}
		}
	}
	if resumed < 500 {
		t.Errorf("only %d samples were resumed", resumed)
	}
}
