package pool

import (
	"cmp"
	"slices"

	"callboard/internal/sorting"
)

// lot is a Player server that is shared out.
type lot struct {
	key    string
	robots int
	broker string // that has claimed it; "": none that lives
}

// share returns the lots that are to change hands, each with the broker that is to have
// it. brokers are those that live, by id. Every broker comes to the same answer.
//
// What nobody has goes to the broker with the fewest robots, the largest lot first. What
// somebody has moves only if that brings its broker and the one with the fewest closer
// together. So with one robot a lot, shares differ by one at most, and no fewer moves
// lead there.
func share(lots []lot, brokers []string) map[string]string {
	lots = sorting.SortedFunc(slices.Values(lots), func(a, b lot) int {
		return cmp.Or(cmp.Compare(b.robots, a.robots), cmp.Compare(a.key, b.key))
	})
	load, has, moves := map[string]int{}, map[string][]lot{}, map[string]string{}
	for _, l := range lots {
		load[l.broker] += l.robots
		has[l.broker] = append(has[l.broker], l)
	}
	byLoad := func(a, b string) int { return cmp.Or(cmp.Compare(load[a], load[b]), cmp.Compare(b, a)) }
	move := func(l lot, to string) {
		load[l.broker] -= l.robots
		load[to] += l.robots
		moves[l.key] = to
	}
	for _, l := range has[""] {
		move(l, slices.MinFunc(brokers, byLoad))
	}
	for moved := true; moved; {
		moved = false
		order := sorting.SortedFunc(slices.Values(brokers), byLoad)
		for _, from := range slices.Backward(order) {
			if i := closing(has[from], load[from]-load[order[0]]); i >= 0 {
				move(has[from][i], order[0])
				has[from], moved = slices.Delete(has[from], i, i+1), true
				break
			}
		}
	}
	return moves
}

// closing returns which of lots, the largest first, is to move to close a gap between two
// brokers: the largest that does not turn the gap round, else the smallest, if the gap is
// less then. -1: none.
func closing(lots []lot, gap int) int {
	if i := slices.IndexFunc(lots, func(l lot) bool { return 2*l.robots <= gap }); i >= 0 {
		return i
	}
	if last := len(lots) - 1; last >= 0 && lots[last].robots < gap {
		return last
	}
	return -1
}
