package motion

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestReduce(t *testing.T) {
	inf := math.Inf(1)
	planar := func(x, y, yaw float64) Twist { return Twist{[3]float64{x, y}, [3]float64{2: yaw}} }
	forward, backward := Limit{"forward", "", 0, inf, inf, inf, inf, false, false}, Limit{"backward", "", inf, 0.25, inf, inf, inf, false, false}
	sideways, speed, turn := Limit{"sideways", "", inf, inf, 0.5, inf, inf, false, false}, Limit{"speed", "", inf, inf, inf, 2.5, inf, false, false}, Limit{"turn", "", inf, inf, inf, inf, 0.5, false, false}
	for _, tt := range []struct {
		v, want Twist
		limits  []Limit
		rules   []string
	}{
		{planar(1, 1, 1), planar(0, 1, 1), []Limit{forward, backward}, []string{"forward"}},
		{planar(-1, 0, 1), planar(-1, 0, 1), []Limit{forward}, nil},
		{planar(-1, -1, -1), planar(-0.25, -0.5, -0.5), []Limit{backward, sideways, turn}, []string{"backward", "sideways", "turn"}},
		{planar(3, -4, 2), planar(1.5, -2, 1), []Limit{speed}, []string{"speed"}},
		{planar(0, 0, 9), planar(0, 0, 9), []Limit{speed}, nil},
		{planar(5, 0, 2), planar(0, 0, 1), []Limit{forward, speed}, []string{"forward", "speed"}},
		{Twist{Linear: [3]float64{2: 5}, Angular: [3]float64{4}}, Twist{Linear: [3]float64{2: 2.5}, Angular: [3]float64{0.5}}, []Limit{speed, turn}, []string{"speed", "turn"}},
	} {
		if got, rules, _ := reduce(tt.v, ByRate, tt.limits); got != tt.want || !slices.Equal(rules, tt.rules) {
			t.Errorf("%v under %v is %v by %v, want %v by %v", tt.v, tt.limits, got, rules, tt.want, tt.rules)
		}
	}
}

// TestReduceIsMonotonic: a further limit raises no part of a velocity, and rounding causes
// no second reduction.
func TestReduceIsMonotonic(t *testing.T) {
	w := &world{Rand: rand.New(rand.NewPCG(1, 0))}
	for range 20000 {
		v, limits := w.twist(), []Limit{w.limit(), w.limit()}
		one, _, _ := reduce(v, ByRate, limits[:1])
		both, _, _ := reduce(v, ByRate, limits)
		if _, again, _ := reduce(both, ByRate, limits); again != nil || !within(both, limits) || !noFaster(one, v) || !noFaster(both, one) {
			t.Fatalf("%v under %v is %v, and %v under the first; reduced again by %v", v, limits, both, one, again)
		}
	}
}
