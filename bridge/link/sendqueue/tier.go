package sendqueue

import "slices"

// quantum is how many bytes a lane may send in each turn.
const quantum = 1 << 10

// tier serves lanes by deficit round robin. A lane without a backlog need not wait for its
// turn while it has some of its quantum left, much as in FQ-CoDel (RFC 8290).
type tier struct {
	ring  []*lane // all, in the order of their turns
	light []*lane // those that go first
}

func (t *tier) add(l *lane) {
	l.deficit = quantum
	t.ring = append(t.ring, l)
}

// hasten precedes an entry for a lane.
func (t *tier) hasten(l *lane) {
	if l.isEmpty() && l.deficit > 0 {
		t.light = append(t.light, l)
	}
}

func (t *tier) remove(l *lane) {
	isSame := func(other *lane) bool { return other == l }
	t.ring = slices.DeleteFunc(t.ring, isSame)
	t.light = slices.DeleteFunc(t.light, isSame)
}

// next returns the lane whose turn it is, or nil. It deletes the lanes that have become idle from open.
func (t *tier) next(open map[laneID]*lane) *lane {
	for len(t.light) > 0 {
		l := t.light[0]
		if l.deficit > 0 && !l.isEmpty() {
			return l
		}
		t.light = t.light[1:]
	}
	for len(t.ring) > 0 {
		l := t.ring[0]
		if l.deficit > 0 && !l.isEmpty() {
			return l
		}
		t.ring = t.ring[1:]
		if l.deficit > 0 {
			delete(open, l.id)
			continue
		}
		l.deficit += quantum
		t.ring = append(t.ring, l)
	}
	return nil
}
