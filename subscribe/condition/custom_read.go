package condition

import (
	"math"
	"strings"

	"callboard/player/iface"
	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// accessor names a field of custom together with how it is read: as "number", as "text"
// or by one of customTests. The checker accepts no such name in a text.
func accessor(field, reader string) string { return field + accessorMark + reader }

const accessorMark = " "

const (
	anyReader      = "any value" // gives a field in whichever type it has, or NaN
	optionalPrefix = "optional " // before another reader; it gives nil for an absent field
)

func isDynamicReader(reader string) bool {
	return reader == anyReader || strings.HasPrefix(reader, optionalPrefix)
}

// isCustomName reports whether a resolved node is custom or prev.custom, and not a map with any keys.
func isCustomName(n node) bool {
	switch n := n.(type) {
	case *ast.IdentifierNode:
		return n.Value == "custom"
	case *ast.MemberNode:
		owner, isName := n.Node.(*ast.IdentifierNode)
		return isName && owner.Value == "prev"
	}
	return false
}

// splitAccessor is the inverse of accessor, for a resolved node.
func splitAccessor(n node) (owner node, field, reader string, ok bool) {
	if m, is := n.(*ast.MemberNode); is {
		if name, is := m.Property.(*ast.StringNode); is {
			field, reader, ok = strings.Cut(name.Value, accessorMark)
			return m.Node, field, reader, ok && isCustomName(m.Node)
		}
	}
	return nil, "", "", false
}

var customTests = map[string]func(iface.CustomField) bool{
	"bool":         func(f iface.CustomField) bool { return f.Type == iface.CustomBool && f.Number != 0 },
	"is any value": func(f iface.CustomField) bool { return f.Type != 0 },
	"is absent":    func(f iface.CustomField) bool { return f.Type == 0 },
	"is bool":      func(f iface.CustomField) bool { return f.Type == iface.CustomBool },
	"is text":      func(f iface.CustomField) bool { return f.Type == iface.CustomText },
	"is number":    func(f iface.CustomField) bool { return !math.IsNaN(customNumber(f)) },
}

func customNumber(f iface.CustomField) float64 {
	if f.Type != iface.CustomNumber {
		return math.NaN()
	}
	return f.Number
}

// customAttribute returns the attribute that an accessor stands for.
func customAttribute(field, reader string) *Attribute {
	f := view.Field{Name: field}
	switch test := customTests[reader]; {
	case test != nil:
		f.Bool = func(s *view.State) bool { return test(s.Custom.Field(field)) }
	case isDynamicReader(reader): // see dynamicCustom
	case reader == "text":
		f.Text = func(s *view.State) string { return s.Custom.Field(field).Text }
	default:
		f.Float = func(s *view.State) float64 { return customNumber(s.Custom.Field(field)) }
	}
	return &Attribute{f, typeOf(&f)}
}

// customAppender selects a field in whichever type it has. It returns nil if n is no field.
func (b *builder) customAppender(n node) func([]byte, *Env) []byte {
	owner, field, _, ok := splitAccessor(n)
	if !ok {
		return nil
	}
	read := reading(func(s *view.State) iface.CustomField { return s.Custom.Field(field) }, b.types[owner].prev)
	return func(dst []byte, e *Env) []byte { return view.AppendCustomValue(dst, read(e)) }
}

// dynamicCustom builds the closure of a reader whose result has no single type. It returns nil for other nodes.
func (b *builder) dynamicCustom(n node) func(*Env) any {
	owner, field, reader, ok := splitAccessor(n)
	if !ok || !isDynamicReader(reader) {
		return nil
	}
	reader, isOptional := strings.CutPrefix(reader, optionalPrefix)
	return reading(func(s *view.State) any {
		switch f := s.Custom.Field(field); {
		case f.Type == 0 && isOptional:
			return nil
		case reader == Bool.Name(), reader == anyReader && f.Type == iface.CustomBool:
			return customTests["bool"](f)
		case reader == String.Name(), reader == anyReader && f.Type == iface.CustomText:
			return f.Text
		default:
			return customNumber(f)
		}
	}, b.types[owner].prev)
}
