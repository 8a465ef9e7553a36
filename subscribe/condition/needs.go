package condition

import (
	"hash/maphash"
	"math"
	"slices"

	"callboard/player/iface"
	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// Need is a field or sector that an expression reads.
type Need struct {
	view.Need
	prev     bool // of the previous reading
	sampled  bool // by a temporal function
	optional bool // a field of custom that has a default
}

// Needs returns the fields and sectors that the expression reads. Callers must not change them.
func (p *Program) Needs() []Need { return *p.reads }

var needsSeed = maphash.MakeSeed()

// shareNeeds returns an equal list of a recent program, if there is one. Many conditions differ
// only in their thresholds.
func (c *Compiler) shareNeeds(needs []Need) *[]Need {
	var hash uint64
	for _, need := range needs {
		hash = 31*hash + maphash.Comparable(needsSeed, need)
	}
	slot := &c.recentNeeds[hash%uint64(len(c.recentNeeds))]
	if recent := slot.Load(); recent != nil && slices.Equal(*recent, needs) {
		return recent
	}
	slot.Store(&needs)
	return &needs
}

// Unmet returns the lack of a device whose reading is invalid for the need.
func (n *Need) Unmet(device string) Lack {
	if n.IsScan() {
		return Lack{Cause: Unseen, Of: device}
	}
	return Lack{Cause: NoValue, Of: n.Kind.String() + "." + n.Field}
}

// Unmounted returns the lack of a scanner or sonar whose direction is unknown.
func Unmounted(device string) Lack {
	return Lack{Cause: Unseen, Of: device, Why: "publish its transform on tf, or set its mount"}
}

// Uncovered returns the lack of a robot none of whose devices covers the need.
func (n *Need) Uncovered() Lack {
	if n.IsScan() {
		return Lack{Cause: Unseen, Of: n.Kind.String()}
	}
	return Lack{Cause: NoReading, Of: "custom." + n.Field}
}

// findNeeds returns the needs of a tree that is checked, but not resolved yet.
func (c *checker) findNeeds(root node) (all []Need) {
	sampled := map[node]bool{}
	present := map[node]bool{} // a local can be both
	c.markPresent(root, present)
	anyType := map[node]bool{} // custom fields that are compared with each other
	nanTest := map[node]bool{} // the operands of x != x
	counted := map[node]bool{} // the argument of len
	element := map[node]int{}  // the constant index of a list
	c.visitTerm(root, func(n node) {
		switch n := n.(type) {
		case *ast.MemberNode:
			if index, ok := fixedInt(n.Property); ok {
				element[n.Node] = index
			}
		case *ast.BuiltinNode:
			if n.Name == "len" && len(n.Arguments) == 1 {
				counted[n.Arguments[0]] = true
			}
		case *ast.CallNode:
			if callAt(c.calls, n.Callee.Location().From) >= 0 {
				c.visitTerm(n, func(inner node) { sampled[inner] = true })
			}
		case *ast.BinaryNode:
			_, isField := n.Right.(*ast.MemberNode)
			if !isField || flipped[n.Operator] == "" {
				return
			}
			for _, operand := range []node{n.Left, n.Right} {
				anyType[operand] = c.isRequiredField(n.Left) && c.isRequiredField(n.Right)
				nanTest[operand] = c.custom.nodes[operand] == "" && n.Left.String() == n.Right.String()
			}
		}
	})
	c.visitTerm(root, func(n node) {
		needs, prev := c.needsOf(n, anyType[n])
		for _, one := range needs {
			if index, ok := element[n]; ok {
				one.Narrow(index)
			}
			if counted[n] && one.IsScan() { // invalid beams count too
				one, _ = view.FieldNeed(one.Kind, "count")
			}
			if nanTest[n] && !one.IsScan() {
				continue
			}
			for _, isSampled := range []bool{sampled[n], sampled[n] && !present[n]} {
				if need := (Need{one, prev, isSampled, c.custom.optional[n]}); !slices.Contains(all, need) {
					all = append(all, need)
				}
			}
		}
	})
	return all
}

// markPresent marks the nodes that an expression reads outside its temporal calls.
func (c *checker) markPresent(n node, present map[node]bool) {
	n = c.unwrap(n)
	k, isCall := n.(*ast.CallNode)
	if n == nil || present[n] || isCall && callAt(c.calls, k.Callee.Location().From) >= 0 {
		return
	}
	present[n] = true
	for _, child := range childSlots(n) {
		c.markPresent(*child, present)
	}
}

// needsOf returns what one node reads, and whether that is of the previous reading.
func (c *checker) needsOf(n node, anyType bool) (needs []view.Need, prev bool) {
	switch n := n.(type) {
	case *ast.MemberNode:
		owner := c.types[n.Node]
		name, named := n.Property.(*ast.StringNode)
		switch {
		case !named || owner.base != baseView || owner.kind == view.KindPose || owner.kind == view.KindNearest:
		case anyType:
			return []view.Need{view.CustomNeed(name.Value, 0)}, owner.prev
		case c.custom.nodes[n] != "":
			return []view.Need{view.CustomNeed(name.Value, customTypes[c.types[n]])}, owner.prev
		case owner.kind != view.KindCustom:
			return fieldNeeds(owner.kind, name.Value), owner.prev
		}
	case *ast.CallNode:
		if f, args := calledFunction(n); f != nil && f.reads.needs != nil {
			return f.reads.needs(c, args)
		}
	}
	return nil, false
}

var customTypes = map[Type]uint8{Float: iface.CustomNumber, Bool: iface.CustomBool, String: iface.CustomText}

func fieldNeeds(k view.Kind, names ...string) (needs []view.Need) {
	for _, name := range names {
		if need, ok := view.FieldNeed(k, name); ok {
			needs = append(needs, need)
		}
		if k == view.KindLaser && name == "front" { // the edges of that sector do not show the way ahead
			needs = append(needs, view.HeadingNeed())
		}
	}
	return needs
}

func (c *checker) constantOrNaN(n node) float64 {
	known := map[node]float64{}
	if value, ok := c.constantValue(n, known); ok {
		return value
	}
	return math.NaN()
}

// Devices describes the robot whose readings an Env has.
type Devices interface {
	// NameOf returns the name of the device whose reading of a kind the Env has.
	NameOf(k view.Kind) string
	// Covers reports whether another device answers for a need that the Env's does not cover.
	Covers(n *Need) bool
}

// stateOf returns the readings that a need refers to.
func (e *Env) stateOf(n *Need) *view.State {
	if n.prev {
		return &e.Prev
	}
	return &e.State
}

// lackOf returns what the readings lack to meet a need. Those of temporal functions are checked
// when they are sampled, except for the presence of a custom field.
func (e *Env) lackOf(n *Need) Lack {
	if n.sampled && n.Kind != view.KindCustom {
		return Lack{}
	}
	switch finding := n.Check(e.stateOf(n)); {
	case finding == view.Valid, finding == view.Elsewhere && n.optional, finding == view.Invalid && n.sampled:
		return Lack{}
	case finding == view.Invalid && e.Devices != nil && n.IsScan() && n.LacksDirection(e.stateOf(n)):
		return Unmounted(e.Devices.NameOf(n.Kind))
	case finding == view.Invalid && e.Devices == nil:
		return n.Unmet(n.Kind.String())
	case finding == view.Invalid:
		return n.Unmet(e.Devices.NameOf(n.Kind))
	case e.Devices != nil && e.Devices.Covers(n):
		return Lack{}
	}
	return n.Uncovered()
}

// unmetNeed returns the lack of the first need that the readings do not meet.
func (p *Program) unmetNeed(e *Env) Lack {
	for i := range p.Needs() {
		if l := e.lackOf(&p.Needs()[i]); l.Cause != "" {
			return l
		}
	}
	return p.topicWithoutValue(e)
}
