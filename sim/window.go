package sim

// maxWindow is how many regions wide and high a window may be.
const maxWindow = 256

// window is what rays from one place go through: the slots of the regions
// around, as far as they reach and anything is drawn, with an edge around.
type window struct {
	x, y          int32 // the region that comes first
	width, height int32
	slots         []int32

	laid     laid
	disowned []disowned
}

// disowned is what a place of a window was before a ranger's own tree was taken out.
type disowned struct{ at, slot int32 }

// laid is what a window was laid for. As long as it is the same, so is the window.
type laid struct {
	sight   *sight
	layer   uint8
	changes uint64 // of the layer's regions
	area
}

// area is a rectangle of regions, inclusive.
type area struct{ fromX, fromY, toX, toY int32 }

// area returns the regions of the window for the rays that are begun; false if it would be
// too large or nothing is drawn.
func (c *caster) area() (area, bool) {
	g := c.grid
	// A ray gets a few cells farther than it reaches: its line is cut to whole
	// cells, and its steps are beside it.
	n := int32(c.reach+8)>>regionBits + 1
	x, y := int32(c.x), int32(c.y)
	s := area{(x - c.spread) >> regionBits, (y - c.spread) >> regionBits, (x + c.spread) >> regionBits, (y + c.spread) >> regionBits} // of the starts
	a := area{min(s.fromX, g.minX), min(s.fromY, g.minY), max(s.toX, g.maxX), max(s.toY, g.maxY)}
	if a.size() > min(2*side, 4*n) {
		a = area{max(s.fromX-n, a.fromX), max(s.fromY-n, a.fromY), min(s.toX+n, a.toX), min(s.toY+n, a.toY)}
	} // else many scans of a step share a window of all there is
	return a, a.size() <= maxWindow && g.number > 0
}

// size is the longer side of the area's window.
func (a area) size() int32 { return max(a.toX-a.fromX, a.toY-a.fromY) + 3 }

// parts yields the part of the area in each superregion.
func (a area) parts(yield func(area) bool) {
	for y := a.fromY &^ regionMask; y <= a.toY; y += side {
		for x := a.fromX &^ regionMask; x <= a.toX; x += side {
			if !yield(area{max(x, a.fromX), max(y, a.fromY), min(x|regionMask, a.toX), min(y|regionMask, a.toY)}) {
				return
			}
		}
	}
}

// prepare brings the sight up to date for the rays that are begun. Any caster can then
// cast them without writing to what casters share.
func (c *caster) prepare() {
	g := c.grid
	a, ok := c.area()
	if sight := g.useSight(c.z); ok && sight >= 0 {
		for part := range a.parts {
			if s := g.super(part.fromX>>superBits, part.fromY>>superBits); s != nil {
				g.print(sight, s, c.layer)
			}
		}
	}
}

// lay sets the window for the rays that are begun; false if they have none.
func (c *caster) lay(sight int) bool {
	g, w, layer := c.grid, &c.window, layerIndex(c.layer)
	a, ok := c.area()
	l := laid{g.sights[sight], c.layer, g.changes[layer], a}
	if w.restore(); !ok || w.laid == l {
		return ok
	}
	w.laid = l
	w.x, w.y, w.width, w.height = a.fromX-1, a.fromY-1, a.toX-a.fromX+3, a.toY-a.fromY+3
	if size := int(w.width * w.height); len(w.slots) < size {
		w.slots = make([]int32, size)
	}
	for part := range a.parts {
		p := &emptyPrint
		if s := g.super(part.fromX>>superBits, part.fromY>>superBits); s != nil {
			p = s.prints[sight][layer]
		}
		for y := part.fromY; y <= part.toY; y++ {
			to := w.slots[(y-w.y)*w.width+part.fromX-w.x:]
			copy(to[:part.toX-part.fromX+1], p.slots[y&regionMask<<superBits|part.fromX&regionMask:])
		}
	}
	w.border()
	return true
}

// emptyPrint stands for a superregion that does not exist.
var emptyPrint print

// border sets the edge.
func (w *window) border() {
	last := w.width * (w.height - 1)
	for i := range w.width {
		w.slots[i], w.slots[last+i] = slotEdge, slotEdge
	}
	for at := w.width; at < last; at += w.width {
		w.slots[at], w.slots[at+w.width-1] = slotEdge, slotEdge
	}
}

// disown takes a ranger's own tree out of the window; false if it is in too many
// regions.
func (c *caster) disown(v *sight, own *root) bool {
	w, next := &c.window, firstOwn+c.worker*maxOwn
	end := next + maxOwn
	for _, t := range own.in(c.layer) {
		x, y := t.super.x<<superBits|int32(t.at&regionMask), t.super.y<<superBits|int32(t.at>>superBits)
		x, y = x-w.x, y-w.y
		if x < 0 || y < 0 || x >= w.width || y >= w.height || !v.sees(t) {
			continue
		}
		at := y*w.width + x
		if w.slots[at] < c.grid.firstSlot*slotUnit {
			continue // at the edge, or put right already
		}
		if next == end {
			return false
		}
		w.disowned = append(w.disowned, disowned{at, w.slots[at]})
		if w.slots[at] = slotBlank; v.gather(&t.super.regions[t.at], c.layer, next*slotUnit, own.index) {
			w.slots[at] = next * slotUnit
			next++
		}
	}
	return true
}

// restore puts back what was taken out.
func (w *window) restore() {
	for _, d := range w.disowned {
		w.slots[d.at] = d.slot
	}
	w.disowned = w.disowned[:0]
}
