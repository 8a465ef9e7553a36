package sim

import "math"

// lanes is how many rays a bundle has.
const lanes = 8

// maxBundleReach is the longest ray of a bundle, in cells. It keeps the products of a walk
// across two regions exact in float32.
const maxBundleReach = 1 << 16

// bundle is rays that are cast together with vector instructions. It has the variables
// of ray, walk and sweep.leap by lane. A mask is -1 or 0.
type bundle struct {
	u, v, rise, run [lanes]float64
	per, from       [lanes]float64 // from: where the ray began, on the axis that is measured

	across, acrossU, acrossV [lanes]float64
	up, upU, upV             [lanes]float64

	balance, du, dv [lanes]float32
	dvLess, divisor [lanes]float32 // dv-1, max(dv, 1)

	left, cellU, cellV [lanes]int32
	m, n               [lanes]int32 // steps of the next move
	firstRow, rows     [lanes]int32 // to search, counted from the ray's cell

	// Region u, v has its place in the window at origin + u*strideU + v*strideV.
	strideU, strideV, origin [lanes]int32
	place, slot              [lanes]int32 // of the current region

	index [lanes]int32 // scratch
	at    [lanes]int32 // the cell that was hit, (place*32 + line)*32 + bit; -1: none

	going, leaping   [lanes]int32 // masks: not at its end; in an empty region
	steep, diagonal  [lanes]int32 // masks: u is y; du equals dv
	mirrorU, mirrorV [lanes]int32
}

// field is what bundles go through.
type field struct {
	bundles *bundle
	slots   *int32
	marks   *seen

	// By lanes of all bundles: the directions, 0 in unused lanes; the range in m; and the
	// ranger_return of what was hit, 0 for nothing.
	sin, cos, ranges, returned *float64

	x, y    float64  // where rays start, cells
	reach   float64  // cells
	length  float64  // m
	perCell float64  // m
	width   int32    // of the window
	origin  int32    // the place of region 0, 0 in it
	last    int32    // place
	free    [4]int32 // as in caster; 0: none
}

// bundled reports whether a scan of n rays is worth casting in bundles.
func bundled(n int) bool { return vectors && n >= lanes/2 }

// together follows the rays of a scan, and sets what they measure, several at a
// time. It reports whether it could. The slices have room for a bundle more, and
// prepare has been called for the scan.
func (c *caster) together(own *root, ranges, returned []float64) bool {
	if !bundled(len(ranges)) || c.reach > maxBundleReach {
		return false
	}
	i := c.grid.sightAt(c.z)
	if i < 0 || !c.lay(i) || !c.disown(c.grid.sights[i], own) {
		return false
	}
	n := (len(ranges) + lanes - 1) / lanes
	if len(c.bundles) < n {
		c.bundles, c.lists = make([]bundle, n), make([]int32, 3*n)
	}
	for j := range n {
		c.lists[j] = int32(j)
	}
	w := &c.window
	f := field{
		bundles: &c.bundles[0], slots: &w.slots[0], marks: &c.grid.sights[i].sheets[layerIndex(c.layer)].marks[0],
		sin: &c.sin[:n*lanes][0], cos: &c.cos[:n*lanes][0], ranges: &ranges[:n*lanes][0], returned: &returned[:n*lanes][0],
		x: c.x, y: c.y, reach: c.reach, length: c.length, perCell: c.perCell,
		width: w.width, origin: -w.y*w.width - w.x, last: w.width*w.height - 1,
	}
	if c.isFree {
		f.free = c.free
	}
	for _, j := range castBundles(&f, c.lists[:n], c.lists[n:2*n], c.lists[2*n:3*n]) {
		some := returned[j*lanes:][:lanes]
		for lane, v := range some {
			if math.IsNaN(v) {
				some[lane] = c.ret(&c.bundles[j], lane)
			}
		}
	}
	return true
}

// ret returns the ranger_return of what a lane's ray hit in a region in which it
// depends on the cell.
func (c *caster) ret(b *bundle, lane int) float64 {
	u, v := b.at[lane]&regionMask, b.at[lane]>>regionBits&regionMask
	w, place := &c.window, b.at[lane]>>(2*regionBits)
	x, y := w.x+place%w.width, w.y+place/w.width
	s := c.grid.super(x>>superBits, y>>superBits)
	return float64(c.earliest(&s.regions[y&regionMask<<superBits|x&regionMask], b.steep[lane]&1, u, v).ret)
}
