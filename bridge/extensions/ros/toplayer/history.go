package toplayer

import (
	"cmp"
	"slices"
)

const (
	tfWindow    = 10e9    // ns of transforms before and after a reading, as in tf2's cache
	tfLead      = 1e9     // ns by which a transform that never changes holds before its first stamp
	maxSamples  = 1 << 15 // of an epoch
	maxEpochs   = 4
	sameInstant = 1000 // ns
)

// moment is the stamp of a reading and the time at which it was received, in ns.
type moment struct{ stamp, received int64 }

// coverage says how a moment relates to the known transforms.
type coverage int

const (
	covered coverage = iota
	stale            // the latest transform before it applies
	early            // it precedes the first transform
)

// history holds the recent transforms of an edge.
type history struct {
	*edge
	// epochs are sorted by stamp. Each reset of the clock starts another.
	epochs     [][]stamped
	isOutdated bool // the next transform replaces all others
}

func newHistory(e *edge) *history {
	h := &history{edge: e}
	h.add(e.first, 0)
	return h
}

func byStamp(s stamped, stamp int64) int { return cmp.Compare(s.stamp, stamp) }

// add inserts a transform, and forgets those superseded before a receive time.
func (h *history) add(s stamped, horizon int64) {
	if h.byReceipt() {
		s.stamp = s.received
	}
	if h.isOutdated {
		h.isOutdated = false
		h.epochs = nil
	}
	n := len(h.epochs) - 1
	if n < 0 || s.stamp < h.epochs[n][len(h.epochs[n])-1].stamp-clockReset {
		h.epochs = append(h.epochs[max(0, n+2-maxEpochs):], []stamped{s})
		return
	}
	samples := h.epochs[n]
	if i, repeated := slices.BinarySearchFunc(samples, s.stamp, byStamp); !repeated { // tf2 keeps the first
		samples = slices.Insert(samples, i, s)
	}
	for len(samples) > maxSamples || len(samples) > 1 && samples[1].received < horizon {
		samples = samples[1:]
	}
	h.epochs[n] = samples
}

// restart keeps only the latest transform, until there is another. After a reset of the
// recorder's clock, no time tells the earlier transforms from the later ones.
func (h *history) restart() {
	latest := h.epochs[len(h.epochs)-1]
	h.epochs = [][]stamped{latest[len(latest)-1:]}
	h.isOutdated = true
}

// epoch returns the transforms that are closest to a moment.
func (h *history) epoch(m moment) []stamped {
	distance := func(samples []stamped) int64 {
		first, last := samples[0], samples[len(samples)-1]
		return max(0, first.stamp-m.stamp, m.stamp-last.stamp) + max(0, first.received-m.received, m.received-last.received)
	}
	if len(h.epochs) == 1 {
		return h.epochs[0]
	}
	return slices.MinFunc(h.epochs, func(a, b []stamped) int { return cmp.Compare(distance(a), distance(b)) })
}

// lookUp returns the transforms that are closest to a moment, and its stamp on their clock.
func (h *history) lookUp(m moment) (samples []stamped, stamp int64) {
	samples = h.epoch(m)
	stamp = m.stamp
	last := samples[len(samples)-1]
	if h.byReceipt() {
		stamp = m.received
	} else if offset := last.stamp - last.received; distant(m.stamp-m.received-offset) && distant(m.stamp-last.stamp) {
		stamp = m.received + offset // the publisher has another clock
	}
	return samples, stamp
}

// at returns the transform at a moment, or else the nearest one.
func (h *history) at(m moment) (transform, coverage) {
	samples, stamp := h.lookUp(m)
	i, _ := slices.BinarySearchFunc(samples, stamp-sameInstant, byStamp)
	switch {
	case h.static && (i == len(samples) || samples[i].stamp > stamp):
		return samples[max(0, i-1)].pose, covered
	case i == len(samples):
		return samples[i-1].pose, stale
	case samples[i].stamp <= stamp+sameInstant, i == 0 && !h.varies && samples[0].stamp-stamp < tfLead:
		return samples[i].pose, covered
	case i == 0:
		return samples[0].pose, early
	}
	from, to := samples[i-1], samples[i]
	if to.stamp-from.stamp > tfWindow {
		return from.pose, stale
	}
	if from.pose == to.pose { // interpolation would add rounding errors
		return from.pose, covered
	}
	return from.pose.towards(to.pose, float64(stamp-from.stamp)/float64(to.stamp-from.stamp)), covered
}

// chain is a route whose edges can be looked up.
type chain struct {
	up, down []*history
	found    bool
}

// at returns the pose of the chain's first frame in its last, and the worst
// coverage of its edges.
func (c chain) at(m moment) (transform, coverage) {
	worst := covered
	climb := func(edges []*history) transform {
		t := identity
		for _, h := range edges {
			pose, cover := h.at(m)
			t, worst = pose.compose(t), max(worst, cover)
		}
		return t
	}
	t := climb(c.up)
	if len(c.down) > 0 {
		t = climb(c.down).inverse().compose(t)
	}
	return t, worst
}
