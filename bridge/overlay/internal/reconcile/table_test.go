package reconcile

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// The index by number agrees with a plain map, whether numbers are dense or sparse.
func TestTableAgainstAMap(t *testing.T) {
	for _, spacing := range []uint64{1, 1 << 40} {
		random := rand.New(rand.NewPCG(1, spacing))
		number := func() uint64 { return random.Uint64N(12) * spacing }
		var table Table[int]
		model := map[[2]string]State[int]{}
		for step := range 3000 {
			s := State[int]{Robot: fmt.Sprint("r", random.IntN(4)), ID: fmt.Sprint("s", random.IntN(6)), Seq: number() + 1}
			key := [2]string{s.Robot, s.ID}
			switch random.IntN(10) {
			case 0:
				DeleteState(&table, s.Robot, s.ID)
				delete(model, key)
			case 1:
				after := number()
				ReplaceStates(&table, after, s.Seq, nil)
				maps.DeleteFunc(model, func(_ [2]string, old State[int]) bool { return after < old.Seq && old.Seq <= s.Seq })
			default:
				PutState(&table, s)
				if model[key].Seq <= s.Seq {
					model[key] = s
				}
			}
			after := number()
			want := slices.SortedFunc(maps.Values(model), func(a, b State[int]) int {
				return cmp.Or(cmp.Compare(a.Seq, b.Seq), cmp.Compare(a.Robot, b.Robot), cmp.Compare(a.ID, b.ID))
			})
			want = slices.DeleteFunc(want, func(s State[int]) bool { return s.Seq <= after })
			var got []State[int]
			for s := range StatesAfter(&table, after) {
				got = append(got, *s)
			}
			if fmt.Sprint(got) != fmt.Sprint(want) {
				t.Fatalf("step %d: the states after %d are %v; expected %v", step, after, got, want)
			}
		}
	}
}
