package sim

// singly follows the rays of a scan, and sets what they measure.
func (c *caster) singly(ranges, returned []float64) {
	rays := c.rays(len(ranges))
	for i := range rays {
		if c.set(&rays[i], c.sin[i], c.cos[i]); c.isFree {
			c.leave(&rays[i])
		}
	}
	c.follow(rays)
	for i := range rays {
		var hit *tile
		ranges[i], hit = c.result(&rays[i])
		if returned[i] = 0; hit != nil {
			returned[i] = float64(hit.ret)
		}
	}
}

// leave takes r out of the regions around its start in which it hits nothing. The
// frame is its octant's.
func (c *caster) leave(r *ray) {
	f := &c.frames[r.octant&7]
	m, n := r.out(c.free[f.axis<<1|f.mirrorU&1], c.free[(f.axis^1)<<1|f.mirrorV&1])
	r.move(m, n, f.mirrorU, f.mirrorV)
}

// opened is the regions that open has found around a region.
type opened struct {
	begun uint64 // the caster's count of beginnings
	x, y  int32
	area
}

// open finds the regions around where rays start that have something drawn in them,
// but nothing to hit: those of the own tree. All of a scan's rays leave them at
// once.
func (c *caster) open() {
	x, y := int32(c.x), int32(c.y)
	o := &c.opened
	if o.begun != c.begun || o.x != x>>regionBits || o.y != y>>regionBits {
		*o = opened{begun: c.begun, x: x >> regionBits, y: y >> regionBits}
		o.area, c.isFree = c.blankAround(o.x, o.y)
	}
	c.free = [4]int32{}
	if c.isFree {
		c.free = [4]int32{
			(o.toX+1)<<regionBits - x, x + 1 - o.fromX<<regionBits,
			(o.toY+1)<<regionBits - y, y + 1 - o.fromY<<regionBits,
		}
	}
}

// blankAround returns a blank rectangle of a region and its neighbours; false if the
// region is not blank.
func (c *caster) blankAround(x, y int32) (area, bool) {
	a := area{x, y, x, y}
	if !c.blank(x, y, x, y) {
		return a, false
	}
	if c.blank(x-1, y, x-1, y) {
		a.fromX--
	}
	if c.blank(x+1, y, x+1, y) {
		a.toX++
	}
	if c.blank(a.fromX, y-1, a.toX, y-1) {
		a.fromY--
	}
	if c.blank(a.fromX, y+1, a.toX, y+1) {
		a.toY++
	}
	return a, true
}

// blank reports whether in each region of a rectangle something is drawn, but
// nothing that rays may hit.
func (c *caster) blank(fromX, fromY, toX, toY int32) bool {
	for y := fromY; y <= toY; y++ {
		for x := fromX; x <= toX; x++ {
			s := c.grid.super(x>>superBits, y>>superBits)
			if s == nil {
				return false
			}
			t := s.regions[y&regionMask<<superBits|x&regionMask].tiles
			if t == nil {
				return false
			}
			for ; t != nil; t = t.next {
				if c.sees(t) {
					return false
				}
			}
		}
	}
	return true
}
