package immutable

import (
	"cmp"
	"math"
	"slices"
	"sort"
)

// Spans is an immutable set of items, each with an interval of numbers; a
// change makes another set that shares all but a path with it. It finds the
// items whose interval has a number: those equal to it, with a threshold on
// its one side, or on both. Nodes whose items all match are taken whole. The
// zero value is empty.
//
// As a trie it is changed in place by the edit that made it.
//
// It is a B-tree by the lower ends, then the upper ends, whose branches know
// the bounds of both ends below them.
type Spans[T any] struct{ root *spanNode[T] }

// Span is an interval, ends included. The number tells items with the same
// interval apart.
type Span struct {
	Lo, Hi float64
	Number uint64
}

func (s Span) compare(o Span) int {
	return cmp.Or(cmp.Compare(s.Lo, o.Lo), cmp.Compare(s.Hi, o.Hi), cmp.Compare(s.Number, o.Number))
}

// bounds are those of the ends of intervals.
type bounds struct{ minLo, maxLo, minHi, maxHi float64 }

type spanNode[T any] struct {
	edit     uint64 // that made it
	keys     []Span // of a leaf the items', of a branch the least of each child
	items    []T    // of a leaf
	children []spanChild[T]
}

type spanChild[T any] struct {
	bounds bounds
	node   *spanNode[T]
}

// Items of a leaf and children of a branch.
const (
	maxItems    = 64
	maxChildren = 32
)

// HasNoSpans reports whether the set has no item.
func HasNoSpans[T any](s Spans[T]) bool { return s.root == nil }

// WithSpan returns the set with an item put, or replaced.
func WithSpan[T any](s Spans[T], edit uint64, key Span, item T) Spans[T] {
	if s.root == nil {
		return Spans[T]{&spanNode[T]{edit: edit, keys: []Span{key}, items: []T{item}}}
	}
	left, right := nodeWith(s.root, edit, key, item)
	if right == nil {
		return Spans[T]{left}
	}
	return Spans[T]{&spanNode[T]{edit: edit, keys: []Span{left.keys[0], right.keys[0]}, children: []spanChild[T]{asChild(left), asChild(right)}}}
}

// placeOfSpan returns where a key is or belongs: in a leaf the item's place, in a
// branch the child's.
func placeOfSpan[T any](n *spanNode[T], key Span) (i int, found bool) {
	i, found = slices.BinarySearchFunc(n.keys, key, Span.compare)
	if n.children != nil && !found && i > 0 {
		i--
	}
	return i, found
}

// nodeWith returns the node with an item, as two if it would be too large.
func nodeWith[T any](n *spanNode[T], edit uint64, key Span, item T) (left, right *spanNode[T]) {
	i, found := placeOfSpan(n, key)
	own := edit != 0 && n.edit == edit
	if n.children == nil {
		keys, items := placed(own, n.keys, i, key, found), placed(own, n.items, i, item, found)
		if own {
			n.keys, n.items = keys, items
		} else {
			n = &spanNode[T]{edit: edit, keys: keys, items: items}
		}
		return splitNode(n, edit)
	}
	c := n.children[i]
	child, more := nodeWith(c.node, edit, key, item)
	if more != nil {
		return splitNode(replacedChildren(n, edit, i, i+1, child, more), edit)
	}
	c.node = child
	c.bounds.add(bounds{key.Lo, key.Lo, key.Hi, key.Hi})
	if own {
		n.keys[i], n.children[i] = child.keys[0], c
		return n, nil
	}
	out := &spanNode[T]{edit: edit, keys: slices.Clone(n.keys), children: slices.Clone(n.children)}
	out.keys[i], out.children[i] = child.keys[0], c
	return out, nil
}

// replacedChildren returns a branch with other children instead of those from i to end.
func replacedChildren[T any](n *spanNode[T], edit uint64, i, end int, nodes ...*spanNode[T]) *spanNode[T] {
	out := &spanNode[T]{
		edit:     edit,
		keys:     append(make([]Span, 0, len(n.keys)+1), n.keys[:i]...),
		children: append(make([]spanChild[T], 0, len(n.keys)+1), n.children[:i]...),
	}
	for _, c := range nodes {
		if c != nil {
			out.keys, out.children = append(out.keys, c.keys[0]), append(out.children, asChild(c))
		}
	}
	out.keys, out.children = append(out.keys, n.keys[end:]...), append(out.children, n.children[end:]...)
	return out
}

func splitNode[T any](n *spanNode[T], edit uint64) (left, right *spanNode[T]) {
	most := maxItems
	if n.children != nil {
		most = maxChildren
	}
	if len(n.keys) <= most {
		return n, nil
	}
	half := len(n.keys) / 2
	left, right = &spanNode[T]{edit: edit, keys: slices.Clone(n.keys[:half])}, &spanNode[T]{edit: edit, keys: slices.Clone(n.keys[half:])}
	if n.children != nil {
		left.children, right.children = slices.Clone(n.children[:half]), slices.Clone(n.children[half:])
	} else {
		left.items, right.items = slices.Clone(n.items[:half]), slices.Clone(n.items[half:])
	}
	return left, right
}

// asChild is the node as its branch holds it.
func asChild[T any](n *spanNode[T]) spanChild[T] {
	b := bounds{math.Inf(1), math.Inf(-1), math.Inf(1), math.Inf(-1)}
	if n.children == nil {
		for _, k := range n.keys {
			b.add(bounds{k.Lo, k.Lo, k.Hi, k.Hi})
		}
	} else {
		for i := range n.children {
			b.add(n.children[i].bounds)
		}
	}
	return spanChild[T]{b, n}
}

func (b *bounds) add(o bounds) {
	b.minLo, b.maxLo = min(b.minLo, o.minLo), max(b.maxLo, o.maxLo)
	b.minHi, b.maxHi = min(b.minHi, o.minHi), max(b.maxHi, o.maxHi)
}

// WithoutSpan returns the set without an item.
func WithoutSpan[T any](s Spans[T], key Span) Spans[T] {
	if s.root == nil {
		return s
	}
	root := nodeWithout(s.root, key)
	for root != nil && len(root.children) == 1 {
		root = root.children[0].node
	}
	return Spans[T]{root}
}

// nodeWithout returns the node without an item, nil if nothing is left. A child
// that becomes small joins the one beside it.
func nodeWithout[T any](n *spanNode[T], key Span) *spanNode[T] {
	i, found := placeOfSpan(n, key)
	if n.children == nil {
		switch {
		case !found:
			return n
		case len(n.keys) == 1:
			return nil
		}
		return &spanNode[T]{keys: less(n.keys, i), items: less(n.items, i)}
	}
	child := nodeWithout(n.children[i].node, key)
	switch {
	case child == n.children[i].node:
		return n
	case child == nil && len(n.keys) == 1:
		return nil
	case child == nil:
		return replacedChildren(n, 0, i, i+1)
	case i > 0 && areSmall(child, n.children[i-1].node):
		return replacedChildren(n, 0, i-1, i+1, joinedNodes(n.children[i-1].node, child))
	case i+1 < len(n.keys) && areSmall(child, n.children[i+1].node):
		return replacedChildren(n, 0, i, i+2, joinedNodes(child, n.children[i+1].node))
	}
	return replacedChildren(n, 0, i, i+1, child)
}

// areSmall reports that two nodes make one that has room left.
func areSmall[T any](n *spanNode[T], beside *spanNode[T]) bool {
	most := maxItems
	if n.children != nil {
		most = maxChildren
	}
	return len(n.keys)+len(beside.keys) <= most/2
}

func joinedNodes[T any](n *spanNode[T], next *spanNode[T]) *spanNode[T] {
	return &spanNode[T]{keys: slices.Concat(n.keys, next.keys), items: slices.Concat(n.items, next.items), children: slices.Concat(n.children, next.children)}
}

// less copies a list without its element i.
func less[E any](list []E, i int) []E {
	out := make([]E, 0, len(list)-1)
	return append(append(out, list[:i]...), list[i+1:]...)
}

// GetSpan returns an item.
func GetSpan[T any](s Spans[T], key Span) (item T, ok bool) {
	for n := s.root; n != nil; {
		i, found := placeOfSpan(n, key)
		if n.children == nil {
			if found {
				return n.items[i], true
			}
			return item, false
		}
		n = n.children[i].node
	}
	return item, false
}

// AppendAt appends the items whose interval has x, which is a number.
func AppendAt[T any](s Spans[T], dst []T, x float64) []T {
	if s.root == nil {
		return dst
	}
	return appendAt(s.root, dst, x)
}

func appendAt[T any](n *spanNode[T], dst []T, x float64) []T {
	if n.children == nil {
		return appendOfLeaf(n.keys, n.items, dst, x)
	}
	for i := range n.children {
		c := &n.children[i]
		switch b := &c.bounds; {
		case b.minLo > x:
			return dst
		case b.maxHi < x:
		case b.maxLo <= x && x <= b.minHi:
			dst = appendAll(c.node, dst)
		default:
			dst = appendAt(c.node, dst, x)
		}
	}
	return dst
}

func appendOfLeaf[T any](keys []Span, items, dst []T, x float64) []T {
	// Thresholds such as those of laser.min < 1 share their lower end, so they are sorted by the upper one.
	if lo := keys[0].Lo; lo <= x && lo == keys[len(keys)-1].Lo {
		first := sort.Search(len(keys), func(i int) bool { return x <= keys[i].Hi })
		return append(dst, items[first:]...)
	}
	items = items[:len(keys)]
	for i := range keys {
		if keys[i].Lo > x { // so is that of each later key
			break
		}
		if x <= keys[i].Hi {
			dst = append(dst, items[i])
		}
	}
	return dst
}

// AppendAll appends all items.
func AppendAll[T any](s Spans[T], dst []T) []T {
	if s.root == nil {
		return dst
	}
	return appendAll(s.root, dst)
}

func appendAll[T any](n *spanNode[T], dst []T) []T {
	dst = append(dst, n.items...)
	for i := range n.children {
		dst = appendAll(n.children[i].node, dst)
	}
	return dst
}

// AllSpans passes the items to yield until that returns false, and reports whether it never has.
func AllSpans[T any](s Spans[T], yield func(T) bool) bool {
	return s.root == nil || allInNode(s.root, yield)
}

func allInNode[T any](n *spanNode[T], yield func(T) bool) bool {
	for _, item := range n.items {
		if !yield(item) {
			return false
		}
	}
	for i := range n.children {
		if !allInNode(n.children[i].node, yield) {
			return false
		}
	}
	return true
}
