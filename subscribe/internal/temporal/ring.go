package temporal

import "sort"

// Budget grants memory to a series. Its owner releases the memory.
type Budget interface {
	// Reserve reports whether so many more bytes may be allocated.
	Reserve(bytes int) bool
}

type item struct{ t, x, y float64 }

const itemBytes = 24

// ring is a queue of items in ascending order of time.
type ring struct {
	items   []item // its length is zero or a power of two
	head, n int
}

func (r *ring) at(i int) *item { return &r.items[(r.head+i)&(len(r.items)-1)] }

func (r *ring) drop(n int) { r.head, r.n = (r.head+n)&(len(r.items)-1), r.n-n }

func (r *ring) push(x item, b Budget) bool {
	if r.n == len(r.items) {
		size := max(2, 2*r.n)
		if !b.Reserve((size - r.n) * itemBytes) {
			return false
		}
		items := make([]item, size)
		for i := range r.n {
			items[i] = *r.at(i)
		}
		r.items, r.head = items, 0
	}
	*r.at(r.n) = x
	r.n++
	return true
}

// before counts the items earlier than t. At a steady rate there are at most two.
func (r *ring) before(t float64) int {
	for i := range 3 {
		if i == r.n || r.at(i).t >= t {
			return i
		}
	}
	return sort.Search(r.n, func(i int) bool { return r.at(i).t >= t })
}
