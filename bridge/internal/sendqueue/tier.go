package sendqueue

import "slices"

// quantum is how many bytes a lane may send in each turn.
const quantum = 1 << 10

// tier serves lanes by deficit round robin. As in FQ-CoDel (RFC 8290), a lane that was idle
// goes before those that have a backlog.
type tier struct {
	fresh []*lane
	busy  []*lane
}

func (t *tier) add(l *lane) {
	l.deficit = quantum
	t.fresh = append(t.fresh, l)
}

func (t *tier) remove(l *lane) {
	isSame := func(other *lane) bool { return other == l }
	t.fresh = slices.DeleteFunc(t.fresh, isSame)
	t.busy = slices.DeleteFunc(t.busy, isSame)
}

func (t *tier) all() []*lane { return slices.Concat(t.fresh, t.busy) }

// next returns the lane whose turn it is, or nil. It deletes the lanes that have become idle from open.
func (t *tier) next(open map[laneID]*lane) *lane {
	for len(t.fresh) > 0 {
		l := t.fresh[0]
		if l.deficit > 0 && !l.isEmpty() {
			return l
		}
		t.fresh = t.fresh[1:]
		t.busy = append(t.busy, l)
	}
	for len(t.busy) > 0 {
		l := t.busy[0]
		if l.deficit > 0 && !l.isEmpty() {
			return l
		}
		t.busy = t.busy[1:]
		if l.deficit > 0 {
			delete(open, l.id)
			continue
		}
		l.deficit += quantum
		t.busy = append(t.busy, l)
	}
	return nil
}
