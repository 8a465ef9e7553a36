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

// loop counts a loop over a list, of so many steps for each element. A loop
// in a predicate would be one for each element.
func (c *checker) loop(n node, steps int) *Error {
	if c.predicate {
		return c.costly(n, "nested loops over lists are too expensive")
	}
	if c.cost += steps; c.cost > MaxCost {
		return c.costly(n, "the loops over lists are too expensive in total: more than %d steps for each element", MaxCost)
	}
	return nil
}

// list checks an argument that must be a list.
func (c *checker) list(k call, i int) (Type, *Error) {
	t, err := c.value(k.args[i])
	if err == nil && c.usePart(k.args[i], partList) {
		return partList, nil
	}
	if err == nil && t.base != baseList {
		err = c.wrong(k.args[i], "%s takes a list, got %s", quoted(k.name), t)
	}
	return t, err
}

// each checks an expression that is evaluated for each element of a list.
func (c *checker) each(k call, list Type, body node) (Type, *Error) {
	if err := c.loopOver(k.args[0], k.node, 0); err != nil {
		return Type{}, err
	}
	before := c.visits
	predicate := c.predicate
	element := c.element
	source := c.source
	c.predicate, c.element, c.source = true, list.element(), &k.args[0]
	t, err := c.value(body)
	c.predicate = predicate
	c.element = element
	c.source = source
	if err == nil {
		err = c.loopOver(k.args[0], k.node, c.visits-before)
	}
	return t, err
}

// overList checks (list, predicate).
func (c *checker) overList(k call) (Type, *Error) {
	if err := c.arity(k, 2, 2); err != nil {
		return Type{}, err
	}
	l, err := c.list(k, 0)
	if err != nil {
		return l, err
	}
	t, err := c.each(k, l, k.args[1])
	if err == nil && c.coerce(k.args[1], Bool) != Bool {
		err = c.wrong(k.args[1], "the predicate of %s returns %s; expected true or false, as in `# < 1`", quoted(k.name), t)
	}
	return l, err
}

func predicateTo(t Type) func(*checker, call) (Type, *Error) {
	return func(c *checker, k call) (Type, *Error) {
		_, err := c.overList(k)
		return t, err
	}
}

func checkFilter(c *checker, k call) (Type, *Error) {
	l, err := c.overList(k)
	if err == nil && l == partList {
		return c.addPart(k.node, k.args[0]), nil
	}
	return l, err
}

func checkMap(c *checker, k call) (Type, *Error) {
	if err := c.arity(k, 2, 2); err != nil {
		return Type{}, err
	}
	l, err := c.list(k, 0)
	if err != nil {
		return l, err
	}
	t, err := c.each(k, l, k.args[1])
	if err == nil && !t.number() && t != Bool {
		err = c.wrong(k.args[1], "the expression of `map` returns %s; expected a number or a boolean", t)
	}
	return list(t), err
}

func checkSum(c *checker, k call) (Type, *Error) {
	if err := c.arity(k, 1, 2); err != nil {
		return Type{}, err
	}
	l, err := c.list(k, 0)
	if err != nil {
		return l, err
	}
	t := l.element()
	if len(k.args) == 2 {
		t, err = c.each(k, l, k.args[1])
	} else {
		if c.usePart(k.args[0], Floats) {
			t = Float
		}
		err = c.loopOver(k.args[0], k.node, 1)
	}
	if err == nil && !t.number() {
		err = c.wrong(k.args[len(k.args)-1], "`sum` takes numbers, got %s", t)
	}
	return t, err
}

// numbers checks a list of numbers.
func (c *checker) numbers(k call) *Error {
	l, err := c.list(k, 0)
	if err != nil {
		return err
	}
	if !c.usePart(k.args[0], Floats) && !l.element().number() {
		return c.wrong(k.args[0], "%s takes numbers, got %s", quoted(k.name), l)
	}
	return c.loopOver(k.args[0], k.node, 1)
}

func listTo(t Type) func(*checker, call) (Type, *Error) {
	return func(c *checker, k call) (Type, *Error) {
		if err := c.arity(k, 1, 1); err != nil {
			return Type{}, err
		}
		return t, c.numbers(k)
	}
}

// checkExtreme checks min and max: of a list, or of two numbers or more.
func checkExtreme(c *checker, k call) (Type, *Error) {
	if len(k.args) == 1 {
		return Float, c.numbers(k)
	}
	if err := c.arity(k, 2, MaxNodes); err != nil {
		return Type{}, err
	}
	return Float, c.all(k, "numbers", Type.number)
}

// all checks that all arguments are of a kind.
func (c *checker) all(k call, what string, is func(Type) bool) *Error {
	for _, a := range k.args {
		t, err := c.value(a)
		if err != nil {
			return err
		}
		if !is(t) && !is(c.coerceArgument(a, is)) {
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

func textsTo(n int, to Type) func(*checker, call) (Type, *Error) {
	return func(c *checker, k call) (Type, *Error) {
		if err := c.arity(k, n, n); err != nil {
			return Type{}, err
		}
		return to, c.all(k, "strings", func(t Type) bool { return t == String })
	}
}

func checkLen(c *checker, k call) (Type, *Error) {
	if err := c.arity(k, 1, 1); err != nil {
		return Type{}, err
	}
	err := c.all(k, "a list or a string", func(t Type) bool { return t == String || t.base == baseList })
	c.usePart(k.args[0], sizedPart)
	return Int, err
}

func checkAbs(c *checker, k call) (Type, *Error) {
	if err := c.arity(k, 1, 1); err != nil {
		return Type{}, err
	}
	if err := c.all(k, "a number", Type.number); err != nil {
		return Type{}, err
	}
	return c.types[k.args[0]], nil
}

func checkConvert(to Type) func(*checker, call) (Type, *Error) {
	return func(c *checker, k call) (Type, *Error) {
		if err := c.arity(k, 1, 1); err != nil {
			return Type{}, err
		}
		return to, c.all(k, "a number or a string", func(t Type) bool { return t.number() || t == String })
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

// position notes that a function reads the robot's position.
func (c *checker) position() {
	c.base = true
	c.named |= view.KindPosition.Set()
	c.needs |= view.KindPosition.Set()
}

func checkDistance(c *checker, k call) (Type, *Error) {
	if err := c.arity(k, 2, 2); err != nil {
		return Type{}, err
	}
	c.position()
	return Float, c.all(k, "numbers", Type.number)
}

func checkInside(c *checker, k call) (Type, *Error) {
	c.position()
	c.named |= view.KindPose.Set()
	return Bool, c.zoneArgument(k)
}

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
		return c.costly(k.node, "`inside` is too expensive to use in a loop over a list")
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
