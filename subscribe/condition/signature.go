package condition

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// signature identifies a resolved subexpression. Two with the same key have the same value for a
// reading, unless they are private or open.
type signature struct {
	key       []byte
	now, prev view.Kinds // the readings that it needs

	isPrivate   bool // it depends on a subscription's history, or on a tick
	isOpen      bool // it uses a local or an element from outside
	readsTopics bool
	readsZones  bool
}

// signer collects a signature.
type signer struct {
	signature
	types  map[node]Type
	locals []string
	loops  int
}

func (b *builder) signatureOf(n node) signature {
	s := signer{types: b.types}
	s.add(n)
	return s.signature
}

func (s *signer) write(text string) { s.key = append(s.key, text...) }

func (s *signer) add(n node) {
	if t := s.types[n]; t.base == baseView {
		s.addView(t)
		return
	}
	switch n := n.(type) {
	case nil:
		s.write("none")
	case *ast.IdentifierNode:
		s.write(n.Value)
		s.isOpen = s.isOpen || strings.HasPrefix(n.Value, localPrefix) && !slices.Contains(s.locals, n.Value)
	case *ast.PointerNode:
		s.write("#" + n.Name)
		s.isOpen = s.isOpen || s.loops == 0
	case *ast.FloatNode:
		s.key = strconv.AppendFloat(s.key, n.Value, 'x', -1, 64)
	case *ast.ConstantNode:
		s.addConstant(n.Value)
	case *ast.MemberNode:
		s.addMember(n)
	case *ast.PredicateNode:
		s.loops++
		s.addChildren("predicate", n)
		s.loops--
	case *ast.VariableDeclaratorNode:
		s.write(n.Name + "=")
		s.add(n.Value)
		s.write(";")
		s.locals = append(s.locals, n.Name)
		s.add(n.Expr)
		s.locals = s.locals[:len(s.locals)-1]
	case *ast.UnaryNode:
		s.addChildren(n.Operator, n)
	case *ast.BinaryNode:
		s.addChildren(n.Operator, n)
	case *ast.BuiltinNode:
		if isTruncatedIndex(n) {
			s.write("index ")
		}
		s.addChildren(n.Name, n)
	case *ast.CallNode:
		s.addCall(n)
	case *ast.IntegerNode, *ast.StringNode, *ast.BoolNode, *ast.NilNode, *ast.BytesNode:
		s.write(n.String())
	default:
		s.addChildren(fmt.Sprintf("%T", n), n)
	}
}

func (s *signer) addChildren(name string, n node) {
	s.write(name)
	s.write("(")
	for _, child := range childSlots(n) {
		s.add(*child)
		s.write(",")
	}
	s.write(")")
}

func (s *signer) addView(t Type) {
	if t.prev {
		s.write("prev.")
		s.prev |= t.kind.Set()
	} else {
		s.now |= t.kind.Set()
	}
	s.write(t.kind.String())
	s.isPrivate = s.isPrivate || t.kind == view.KindNearest
}

// addMember writes an attribute as attributeKey does.
func (s *signer) addMember(n *ast.MemberNode) {
	if name, named := n.Property.(*ast.StringNode); named && s.types[n.Node].base == baseView {
		s.add(n.Node)
		s.write(".")
		s.write(name.Value)
	} else if n.Optional {
		s.addChildren("?.", n)
	} else {
		s.addChildren(".", n)
	}
}

func (s *signer) addCall(n *ast.CallNode) {
	if callNamed(n, uncoveredName) != nil { // the first of its searches determines the other
		searches := n.Arguments[1].(*ast.BinaryNode)
		s.addChildren(uncoveredName, &ast.PairNode{Key: n.Arguments[0], Value: searches.Left})
		return
	}
	if f, _ := calledFunction(n); f != nil {
		s.now |= asReadings(f.reads.kinds)
		s.isPrivate = s.isPrivate || f.reads == readsFrame
		s.readsZones = s.readsZones || f.reads == readsPose
	}
	_, isRecalled := recalled(n)
	s.isPrivate = s.isPrivate || isRecalled
	s.addChildren(n.Callee.String(), n)
}

func (s *signer) addConstant(value any) {
	switch value := value.(type) {
	case *FleetCall:
		s.key = strconv.AppendUint(s.key, value.key, 16)
		s.isPrivate = true
	case *topicRead:
		s.key = fmt.Appendf(s.key, "%#v", *value)
		s.readsTopics = true
	case *partComparison:
		s.key = fmt.Appendf(s.key, "%#v", *value)
	default:
		s.key = fmt.Appendf(s.key, "%#v", value)
	}
}
