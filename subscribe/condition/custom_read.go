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
func accessor(field, reader string) string { return field + " " + reader }

// splitAccessor is the inverse of accessor, for a resolved node.
func splitAccessor(n node) (owner node, field, reader string, ok bool) {
	if m, is := n.(*ast.MemberNode); is {
		if name, is := m.Property.(*ast.StringNode); is {
			field, reader, ok = strings.Cut(name.Value, " ")
			return m.Node, field, reader, ok
		}
	}
	return nil, "", "", false
}

var customTests = map[string]func(iface.CustomField) bool{
	"bool":      func(f iface.CustomField) bool { return f.Type == iface.CustomBool && f.Number != 0 },
	"is bool":   func(f iface.CustomField) bool { return f.Type == iface.CustomBool },
	"is text":   func(f iface.CustomField) bool { return f.Type == iface.CustomText },
	"is number": func(f iface.CustomField) bool { return !math.IsNaN(customNumber(f)) },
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

// customCalls rewrites accessors to the functions of addCustom.
type customCalls struct{}

// Visit rewrites one node.
func (customCalls) Visit(at *node) {
	if owner, field, reader, ok := splitAccessor(*at); ok {
		ast.Patch(at, &ast.CallNode{Callee: &ast.IdentifierNode{Value: "custom " + reader}, Arguments: []node{owner, &ast.StringNode{Value: field}}})
	}
}

// addCustom declares the readers of fields to expr.
func addCustom(add func(name string, fn func(...any) (any, error), types ...any)) {
	field := func(a []any) iface.CustomField { return a[0].(*view.Custom).Field(a[1].(string)) }
	add("custom number", func(a ...any) (any, error) { return customNumber(field(a)), nil }, (func(*view.Custom, string) float64)(nil))
	add("custom text", func(a ...any) (any, error) { return field(a).Text, nil }, (func(*view.Custom, string) string)(nil))
	for reader, test := range customTests {
		add("custom "+reader, func(a ...any) (any, error) { return test(field(a)), nil }, (func(*view.Custom, string) bool)(nil))
	}
}
