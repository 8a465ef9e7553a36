package condition

import (
	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// call is a call of a function, the language's or ours.
type call struct {
	node node
	name string
	args []node
}

func (c *checker) callNode(n *ast.CallNode) (Type, *Error) {
	if isTopic, previous := isTopicCall(n); isTopic {
		return c.topicCall(n, previous)
	}
	id, ok := n.Callee.(*ast.IdentifierNode)
	if !ok {
		if m, ok := n.Callee.(*ast.MemberNode); ok {
			if name, ok := m.Property.(*ast.StringNode); ok {
				if hint := operatorHint(name.Value, n.Arguments); hint != "" { // math.pow(a, b)
					return Type{}, c.wrong(name, "unknown function %s%s", quoted(name.Value), hint)
				}
				return Type{}, c.methodCall(m, name)
			}
		}
		return Type{}, c.wrong(n, "this is not a function")
	}
	return c.call(call{node: id, name: id.Value, args: n.Arguments})
}

func (c *checker) call(k call) (Type, *Error) {
	if _, ok := refused[k.name]; ok {
		return Type{}, c.refuse(k.node, k.name)
	}
	f := findFunction(k.name)
	if f == nil {
		if hint := operatorHint(k.name, k.args); hint != "" {
			return Type{}, c.wrong(k.node, "unknown function %s%s", quoted(k.name), hint)
		}
		for _, known := range c.names() {
			if known == k.name {
				return Type{}, c.wrong(k.node, "%s is not a function", quoted(k.name))
			}
		}
		if _, ok := k.node.(*ast.BuiltinNode); ok {
			return Type{}, c.wrong(k.node, "the function %s is not available in conditions", quoted(k.name))
		}
		return Type{}, c.wrong(k.node, "unknown function %s%s", quoted(k.name), didYouMean(k.name, functionNames()))
	}
	if f.reads == readsFrame && c.predicate {
		return Type{}, c.costly(k.node, "%s is too expensive to use in a loop over a list: name its value with `let`", quoted(k.name))
	}
	c.named |= f.reads.kinds
	c.needs |= f.reads.kinds &^ view.KindPose.Set()
	c.base = c.base || f.reads.kinds.Has(view.KindPosition.Set())
	return f.check(c, k)
}

// arity checks the number of arguments.
func (c *checker) arity(k call, least, most int) *Error {
	if n := len(k.args); n < least || n > most {
		f := findFunction(k.name)
		noun := "arguments"
		if n == 1 {
			noun = "argument"
		}
		return c.wrong(k.node, "%s is called with %d %s; expected `%s(%s)`", quoted(k.name), n, noun, f.Name, f.Args)
	}
	return nil
}

// all checks that all arguments are of a kind.
func (c *checker) all(k call, what string, is func(Type) bool) *Error {
	for _, a := range k.args {
		t, err := c.value(a)
		if err != nil {
			return err
		}
		if t != anyValue && !is(t) && !is(c.coerceArgument(a, is)) {
			return c.wrong(a, "%s takes %s, got %s", quoted(k.name), what, t)
		}
	}
	return nil
}

func numbersTo(n int, to Type) func(*checker, call) (Type, *Error) {
	return func(c *checker, k call) (Type, *Error) {
		if err := c.arity(k, n, n); err != nil {
			return Type{}, err
		}
		return to, c.all(k, "numbers", Type.number)
	}
}

// takes checks a function with parameters of fixed types, of which the first are required.
func takes(result Type, required int, parameters ...Type) func(*checker, call) (Type, *Error) {
	return func(c *checker, k call) (Type, *Error) {
		err := c.arity(k, required, len(parameters))
		for i := 0; err == nil && i < len(k.args); i++ {
			err = c.typedArgument(k, i, parameters[i])
		}
		return result, err
	}
}

// typedArgument checks an argument that must have a type.
func (c *checker) typedArgument(k call, i int, want Type) *Error {
	argument := k.args[i]
	if want == Int {
		return c.integer(argument, "this argument of "+quoted(k.name))
	}
	t, err := c.value(argument)
	if err != nil {
		return err
	}
	if want.base == baseList && c.usePart(argument, want) || c.coerce(argument, want).mayBe(want) {
		return nil
	}
	expected := want.String()
	if want == String {
		expected = "strings"
	}
	return c.wrong(argument, "%s takes %s, got %s", quoted(k.name), expected, t)
}

func checkAbs(c *checker, k call) (Type, *Error) {
	if err := c.arity(k, 1, 1); err != nil {
		return Type{}, err
	}
	if err := c.all(k, "a number", Type.number); err != nil {
		return Type{}, err
	}
	if c.types[k.args[0]] == Int {
		return Int, nil
	}
	return Float, nil
}

func checkConvert(to Type) func(*checker, call) (Type, *Error) {
	return func(c *checker, k call) (Type, *Error) {
		if err := c.arity(k, 1, 1); err != nil {
			return Type{}, err
		}
		err := c.all(k, "a number or a string", func(t Type) bool { return t.number() || t == String })
		if !c.usePart(k.args[0], scalarPart) {
			c.coerce(k.args[0], anyValue)
		}
		return to, err
	}
}

func checkSector(c *checker, k call) (Type, *Error) {
	if err := c.arity(k, 3, 3); err != nil {
		return Type{}, err
	}
	t, err := c.visit(k.args[0])
	if err != nil {
		return t, err
	}
	if t.base != baseView || t.kind != view.KindLaser && t.kind != view.KindSonar {
		return t, c.wrong(k.args[0], "`sector` takes `laser` or `sonar`, got %s", t)
	}
	if err := c.loop(k.node, 1); err != nil {
		return t, err
	}
	bearings := call{node: k.node, name: k.name, args: k.args[1:]}
	return Float, c.all(bearings, "two bearings in degrees", Type.number)
}

func checkInside(c *checker, k call) (Type, *Error) { return Bool, c.zoneArgument(k) }

// zoneArgument checks a call whose only argument names a zone.
func (c *checker) zoneArgument(k call) *Error {
	if err := c.arity(k, 1, 1); err != nil {
		return err
	}
	name, ok := k.args[0].(*ast.StringNode)
	if !ok {
		return c.wrong(k.args[0], "%s takes the name of a zone in quotes", quoted(k.name))
	}
	if _, err := c.visit(name); err != nil {
		return err
	}
	if c.predicate {
		return c.costly(k.node, "`inside` is too expensive to use in a loop over a list: name its value with `let`")
	}
	zones := c.compiler.zones.Load()
	z := zones.byName[name.Value]
	if z == nil || z.removed.Load() {
		if len(zones.names) == 0 {
			return c.wrong(name, "unknown zone %s: this broker has no zones", quoted(name.Value))
		}
		return c.wrong(name, "unknown zone %s%s", quoted(name.Value), didYouMean(name.Value, zones.names))
	}
	c.zones = append(c.zones, z)
	return nil
}
