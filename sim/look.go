package sim

import "math/bits"

// united is the part of a tile that is made of several.
const united = -1

// looked is what a caster has found in a region.
type looked struct {
	region *region
	begun  uint64 // the caster's count of beginnings
	seen   *tile
}

// look returns what rays may hit in a region, nil if nothing: a tile of it, or
// one that is made of several. It is the same for all rays from one place.
func (c *caster) look(r *region) *tile {
	g := &c.looked[r.tiles.at%(side*side)]
	if g.begun == c.begun && g.region == r {
		return g.seen
	}
	*g = looked{region: r, begun: c.begun}
	for t := r.tiles; t != nil; t = t.next {
		switch {
		case !c.sees(t):
		case g.seen == nil:
			g.seen = t
		case g.seen.part == united:
			g.seen.add(&t.marks)
		default:
			all := c.spare()
			*all = tile{part: united}
			all.add(&g.seen.marks)
			all.add(&t.marks)
			g.seen = all
		}
	}
	return g.seen
}

// sees reports whether rays may hit a tile.
func (c *caster) sees(t *tile) bool {
	if t.layers&c.layer == 0 {
		return false
	}
	if c.pick != nil {
		return c.pick(t)
	}
	return t.root != c.own && !(t.ret < 0) && c.z >= t.low && c.z <= t.high
}

// spare returns a tile to make of several.
func (c *caster) spare() *tile {
	if c.used == len(c.unite) {
		c.unite = append(c.unite, new(tile))
	}
	c.used++
	return c.unite[c.used-1]
}

// add marks what o does.
func (t *marks) add(o *marks) {
	for axis, used := range o.used {
		t.used[axis] |= used
		for ; used != 0; used &= used - 1 {
			i := bits.TrailingZeros32(used) & regionMask
			t.lines[axis][i] |= o.lines[axis][i]
		}
	}
}

// earliest returns which of the tiles that rays may hit was drawn first in a
// cell.
func (c *caster) earliest(g *region, axis, u, v int32) *tile {
	var found *tile
	for t := g.tiles; t != nil; t = t.next {
		if t.lines[axis&1][v]>>uint(u)&1 != 0 && c.sees(t) && (found == nil || t.stamp < found.stamp || t.stamp == found.stamp && t.part < found.part) {
			found = t
		}
	}
	return found
}
