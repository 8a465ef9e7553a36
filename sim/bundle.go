package sim

import (
	"math"
	"unsafe"
)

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

	starts *starts // of the first bundle
	stride int64   // bytes from the starts of one bundle to those of the next; 0: they are the same

	perCell float64 // m
	width   int32   // of the window
	origin  int32   // the place of region 0, 0 in it
	last    int32   // place
}

// starts is where the rays of a bundle start and how long they are: the variables of caster by lane.
type starts struct {
	x, y, reach, length [lanes]float64
	free                [4][lanes]int32
}

const startsSize = int64(unsafe.Sizeof(starts{}))

// set gives a lane the caster's current start.
func (s *starts) set(lane int, c *caster) {
	s.x[lane] = c.x
	s.y[lane] = c.y
	s.reach[lane] = c.reach
	s.length[lane] = c.length
	for i := range s.free {
		s.free[i][lane] = c.free[i]
	}
}

// bundled reports whether a scan of n rays is worth casting in bundles.
func bundled(n int) bool { return vectors && n >= lanes/2 }

// together follows the rays of a scan, and sets what they measure, several at a
// time. It reports whether it could. The slices have room for a bundle more, and
// prepare has been called for the scan.
func (c *caster) together(own *root, ranges, returned []float64) bool {
	view := c.view(own, len(ranges))
	if view == nil {
		return false
	}
	for lane := range lanes {
		c.starts[0].set(lane, c)
	}
	c.castAll(view, 0, ranges, returned)
	return true
}

// view lays the window and makes room for so many rays that are begun. It returns their
// sight, or nil if they cannot be cast in bundles.
func (c *caster) view(own *root, rays int) *sight {
	if !bundled(rays) || c.reach > maxBundleReach {
		return nil
	}
	i := c.grid.sightAt(c.z)
	if i < 0 || !c.lay(i) || !c.disown(c.grid.sights[i], own) {
		return nil
	}
	if n := (rays + lanes - 1) / lanes; len(c.bundles) < n {
		c.bundles = make([]bundle, n)
		c.starts = make([]starts, n)
		c.lists = make([]int32, 3*n)
	}
	return c.grid.sights[i]
}

// castAll casts rays in bundles through the window of a view. stride is as in field.
func (c *caster) castAll(view *sight, stride int64, ranges, returned []float64) {
	n := (len(ranges) + lanes - 1) / lanes
	for j := range n {
		c.lists[j] = int32(j)
	}
	w := &c.window
	f := field{
		bundles: &c.bundles[0], slots: &w.slots[0], marks: &view.sheets[layerIndex(c.layer)].marks[0],
		sin: &c.sin[:n*lanes][0], cos: &c.cos[:n*lanes][0], ranges: &ranges[:n*lanes][0], returned: &returned[:n*lanes][0],
		starts: &c.starts[0], stride: stride, perCell: c.perCell,
		width: w.width, origin: -w.y*w.width - w.x, last: w.width*w.height - 1,
	}
	for _, j := range castBundles(&f, c.lists[:n], c.lists[n:2*n], c.lists[2*n:3*n]) {
		some := returned[j*lanes:][:lanes]
		for lane, v := range some {
			if math.IsNaN(v) {
				some[lane] = c.ret(&c.bundles[j], lane)
			}
		}
	}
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
