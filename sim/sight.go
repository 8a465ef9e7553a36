package sim

import (
	"math"
	"math/bits"
	"slices"
	"unsafe"
)

// sight is what rangers' rays at one height may hit: by region, what its tiles
// mark together. It is kept as bodies are drawn, and so all rangers at that
// height share it. What a ranger does not see of its own tree is put right for
// each scan.
type sight struct {
	z      float64
	sheets [2]sheet // by layer
	used   uint64   // the last round, by the grid's count
}

// sheet is what is seen in a layer, by slot.
type sheet struct {
	marks []seen
	free  []int32
}

// seen is what is seen of a region.
type seen struct {
	marks
	boxes [2]uint32 // by axis, in bytes: the first and last bit with a mark, then the first and last line
	ret   float32   // ranger_return of all that is marked; NaN: it depends on the cell
}

// Slots are multiples of slotUnit, by which assembly code finds marks: so many
// times 4 bytes are in one.
const (
	slotUnit  = int32(unsafe.Sizeof(seen{}) / 4)
	slotEmpty = 0 * slotUnit // of a region in which nothing is drawn
	slotBlank = 1 * slotUnit // where nothing that is drawn is seen
	slotEdge  = -1           // around a window
	firstOwn  = 2            // of the marks that are put right for a scan: maxOwn for each caster
)

// Limits of what rays that go together are spared.
const (
	maxOwn       = 32 // regions that a ranger's own tree is in
	maxSights    = 4  // heights in use
	unusedRounds = 1000
)

// print is what a sight has of a superregion in a layer, by region.
type print struct {
	slots [side * side]int32
}

// head is the rows and the columns with a mark.
type head [2]uint32

// layerIndex returns 0 for even and 1 for odd.
func layerIndex(layer uint8) int { return int(layer >> 1) }

// sightAt returns the number of the sight for rays at a height, or -1.
func (g *grid) sightAt(z float64) int {
	return slices.IndexFunc(g.sights, func(v *sight) bool { return v.z == z })
}

// useSight is sightAt, but makes the sight unless too many others are in use.
func (g *grid) useSight(z float64) int {
	i := g.sightAt(z)
	if i >= 0 {
		g.sights[i].used = g.rounds
		return i
	}
	if i = len(g.sights); i < maxSights {
		g.sights = append(g.sights, nil)
	} else if i = slices.IndexFunc(g.sights, func(v *sight) bool { return g.rounds-v.used >= unusedRounds }); i < 0 {
		return -1
	}
	g.newSight(i, z)
	return i
}

// newSight replaces sight i with an empty one.
func (g *grid) newSight(i int, z float64) {
	g.sights[i] = &sight{z: z, used: g.rounds, sheets: [2]sheet{{marks: make([]seen, g.firstSlot)}, {marks: make([]seen, g.firstSlot)}}}
	for _, s := range g.supers {
		if s != nil {
			s.prints[i] = [2]*print{}
		}
	}
}

// resetSights empties the sights, and reserves slots in them for so many casters.
func (g *grid) resetSights(casters int) {
	g.firstSlot = firstOwn + int32(casters)*maxOwn
	for i, v := range g.sights {
		g.newSight(i, v.z)
	}
}

// sees reports whether rays may hit a tile, whosever it is.
func (v *sight) sees(t *tile) bool { return !(t.ret < 0) && v.z >= t.low && v.z <= t.high }

// take returns an unused slot.
func (s *sheet) take() int32 {
	if n := len(s.free); n > 0 {
		slot := s.free[n-1]
		s.free = s.free[:n-1]
		return slot
	}
	s.marks = append(s.marks, seen{})
	return int32(len(s.marks)-1) * slotUnit
}

// gather sets the marks of a slot to what is seen of a region in a layer, but for
// what is own. It reports whether that is anything.
func (v *sight) gather(g *region, layer uint8, slot, own int32) bool {
	all := &v.sheets[layerIndex(layer)].marks[slot/slotUnit]
	found := false
	for t := g.tiles; t != nil; t = t.next {
		switch {
		case t.layers&layer == 0 || t.root == own || !v.sees(t):
		case !found:
			found = true
			all.marks, all.ret = t.marks, t.ret
		default:
			all.add(&t.marks)
			if all.ret != t.ret {
				all.ret = float32(math.NaN())
			}
		}
	}
	rows, columns := span(all.used[0]), span(all.used[1])
	all.boxes = [2]uint32{rows<<16 | columns, columns<<16 | rows}
	return found
}

// span returns the numbers of the lowest and the highest bit of a set, a byte each.
func span(set uint32) uint32 {
	return uint32(bits.TrailingZeros32(set)&regionMask | (bits.Len32(set)-1)&regionMask<<8)
}

// renew brings a region of a print up to date.
func (v *sight) renew(p *print, s *superregion, at int, layer uint8) {
	g, sheet, slot := &s.regions[at], &v.sheets[layerIndex(layer)], p.slots[at]
	if slot <= slotBlank {
		slot = sheet.take()
	}
	if p.slots[at] = slot; v.gather(g, layer, slot, nobody) {
		return
	}
	sheet.free = append(sheet.free, slot)
	if p.slots[at] = slotBlank; g.tiles == nil {
		p.slots[at] = slotEmpty
	}
}

// print brings a superregion's print up to date.
func (g *grid) print(sight int, s *superregion, layer uint8) {
	i := layerIndex(layer)
	if s.stale[i] {
		s.stale[i] = false
		for y := range s.changed[i] {
			for row := s.changed[i][y]; row != 0; row &= row - 1 {
				for j := range s.prints {
					if p := s.prints[j][i]; p != nil {
						g.sights[j].renew(p, s, y<<superBits|bits.TrailingZeros32(row), layer)
					}
				}
			}
			s.changed[i][y] = 0
		}
	}
	p := s.prints[sight][i]
	if p == nil {
		p = new(print)
		s.prints[sight][i] = p
		for y, row := range s.drawn[0] {
			for ; row != 0; row &= row - 1 {
				g.sights[sight].renew(p, s, y<<superBits|bits.TrailingZeros32(row), layer)
			}
		}
	}
}

// change notes that a region has other tiles than before in some layers.
func (g *grid) change(s *superregion, at uint16, layers uint8) {
	for i := range s.changed {
		if layers>>i&1 != 0 {
			g.changes[i]++
			s.stale[i] = true
			s.changed[i][at>>superBits] |= 1 << (at & regionMask)
		}
	}
}

// forget frees the slots of a superregion that is given up.
func (g *grid) forget(s *superregion) {
	for i, prints := range s.prints {
		for j, p := range prints {
			if p == nil {
				continue
			}
			for _, slot := range p.slots {
				if slot > slotBlank {
					g.sights[i].sheets[j].free = append(g.sights[i].sheets[j].free, slot)
				}
			}
		}
	}
}
