package selector

import (
	"slices"
	"testing"

	"callboard/bridge/overlay/api"

	"pgregory.net/rapid"
)

func TestSetAgreesWithItsSelectors(t *testing.T) {
	robots := []string{"a", "b", "c", "d", "e", "f", "g", "h1", "h2"}
	patterns := rapid.SampledFrom(append([]string{"h*"}, robots...))
	rapid.Check(t, func(t *rapid.T) {
		var pool Pool
		var set Set
		var members []*Selector
		compare := func() {
			for _, robot := range robots {
				want := slices.ContainsFunc(members, func(s *Selector) bool { return s.Matches(robot) })
				if got := set.Selects(robot, (*Selector).Matches); got != want {
					t.Fatalf("Selects(%s) = %v", robot, got)
				}
			}
		}
		for range 3 * indexFrom {
			sub := &api.Subscription{Allowed: rapid.SliceOfN(patterns, 0, 1).Draw(t, "allowed")}
			sub.Robots = rapid.SliceOfN(patterns, 1, 2).Draw(t, "robots")
			added := pool.Acquire(sub)
			set.Add(added, 1)
			members = append(members, added)
			compare()
		}
		for len(members) > 0 {
			set.Add(members[0], -1)
			members = members[1:]
			compare()
		}
	})
}
