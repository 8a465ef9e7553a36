package condition

import (
	"path"
	"slices"
	"strings"

	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/file"
	"github.com/expr-lang/expr/parser"
	"github.com/expr-lang/expr/parser/lexer"
)

// The argument of a fleet function is evaluated on other robots. The checker therefore replaces
// it by a constant that holds its text, and no later stage takes its readings for this robot's.

func fleetFunctions() []Function {
	return []Function{
		{"other", `"robot", x`, "x evaluated on another robot, named by a string or by nearest.robot. Tested once a tick, like the fleet_ functions", readsFrame, checkOther, asLookup},
		{"fleet_count", `p, "pattern"`, "the number of robots in the world, including this one, for which p is true; the optional pattern selects them by name", readsFrame, checkAggregate(Bool, Int), asLookup},
		{"fleet_sum", `x, "pattern"`, "the sum of x over those robots; true counts as 1", readsFrame, checkAggregate(Float, Float), asLookup},
		{"fleet_avg", `x, "pattern"`, "the mean of x over those robots", readsFrame, checkAggregate(Float, Float), asLookup},
		{"fleet_min", `x, "pattern"`, "the smallest x of those robots", readsFrame, checkAggregate(Float, Float), asLookup},
		{"fleet_max", `x, "pattern"`, "the largest x of those robots", readsFrame, checkAggregate(Float, Float), asLookup},
		{"fleet_first", `p, "pattern"`, `the name of the robot for which p has been true longest, the first by name in a tie; "" if there is none`, readsFrame, checkAggregate(Bool, String), asLookup},
	}
}

// fleetUses is what the checker has found of fleet functions.
type fleetUses struct {
	found    bool
	resolved []*FleetCall
	warnings []Warning // of the arguments
	patterns []string  // see Program.RobotPatterns
}

// uncheckedCall is the value of the constant that replaces an argument.
type uncheckedCall struct {
	call    FleetCall
	typ     Type // of the argument
	untyped bool // the argument only passes on fields of custom
	heading heading
}

func checkOther(c *checker, k call) (Type, *Error) {
	if err := c.arity(k, 2, 2); err != nil {
		return Type{}, err
	}
	if _, err := c.value(k.args[0]); err != nil {
		return Type{}, err
	}
	target := FleetCall{function: k.name}
	name, isString := k.args[0].(*ast.StringNode)
	switch {
	case isString && (name.Value == "" || strings.ContainsAny(name.Value, "*?[")):
		return Type{}, c.wrong(name, "`other` takes one robot's name; for a pattern, use a function such as `fleet_max(x, \"r*\")`")
	case isString:
		target.robots = name.Value
	case k.args[0].String() == "nearest.robot" && c.types[k.args[0]] == String:
		target.ofNearest = true
	default:
		return Type{}, c.wrong(k.args[0], "`other` takes a robot's name in quotes, or `nearest.robot`")
	}
	u, err := c.fleetArgument(k, 1, target, Float)
	switch {
	case err != nil:
		return Type{}, err
	case u.typ.number():
		return Float, nil
	case u.typ != Bool && u.typ != String:
		return Type{}, c.wrong(k.args[1], "`other` takes a number, a boolean or a string, got %s", u.typ)
	}
	return u.typ, nil
}

// checkAggregate checks a function of all robots. One that takes a Float also takes a Bool.
func checkAggregate(takes, result Type) func(*checker, call) (Type, *Error) {
	return func(c *checker, k call) (Type, *Error) {
		if err := c.arity(k, 1, 2); err != nil {
			return result, err
		}
		pattern, err := c.fleetPattern(k)
		if err != nil {
			return result, err
		}
		u, err := c.fleetArgument(k, 0, FleetCall{function: k.name, robots: pattern}, takes)
		switch {
		case err != nil || u.typ == Bool:
			return result, err
		case takes == Bool:
			return result, c.wrong(k.args[0], "%s takes true or false, such as `laser.min < 1`, got %s", quoted(k.name), u.typ)
		case !u.typ.number():
			return result, c.wrong(k.args[0], "%s takes a number or a boolean, got %s", quoted(k.name), u.typ)
		}
		return result, nil
	}
}

// fleetPattern returns the optional last argument, or "".
func (c *checker) fleetPattern(k call) (string, *Error) {
	if len(k.args) < 2 {
		return "", nil
	}
	pattern, ok := k.args[1].(*ast.StringNode)
	if !ok {
		return "", c.wrong(k.args[1], "%s takes a name pattern in quotes last, such as \"forklift*\"", quoted(k.name))
	}
	if _, err := path.Match(pattern.Value, ""); err != nil || pattern.Value == "" {
		return "", c.wrong(pattern, "%s is a malformed pattern; expected one such as \"forklift*\"", quoted(pattern.Value))
	}
	return pattern.Value, nil
}

// fleetArgument checks argument i on its own and replaces it. A field of custom gets the preferred type.
func (c *checker) fleetArgument(k call, i int, target FleetCall, preferred Type) (*uncheckedCall, *Error) {
	c.fleet.found = true
	c.allowCoercion()
	if done := replacedArgument(k.args); done != nil {
		return done, nil
	}
	tree := k.args[i]
	if tree.Location().From < k.node.Location().From || k.args[0].Location().From < k.node.Location().From {
		return nil, c.wrong(k.node, "%s cannot follow `|`: write its arguments in the brackets", quoted(k.name))
	}
	if local := ast.Find(tree, c.isLocal); local != nil {
		return nil, c.wrong(local, "the argument of %s is evaluated on other robots, so it cannot use %s", quoted(k.name), quoted(local.String()))
	}
	inner := c.compiler.newChecker(c.place.text)
	inner.visits = c.visits
	if _, err := inner.value(tree); err != nil {
		return nil, err
	}
	if inner.named.Has(view.KindNearest.Set()) {
		return nil, c.wrong(tree, "the argument of %s can use only one robot's readings, not other robots", quoted(k.name))
	}
	c.visits = inner.visits
	c.zones = append(c.zones, inner.zones...)
	target.Argument.Text = argumentText(c.place.text, k.node.Location().From, i)
	target.Argument.Freshness = c.compiler.freshness
	u := &uncheckedCall{call: target, typ: inner.assume(tree, preferred), untyped: inner.untyped(tree, preferred, map[node]bool{})}
	u.heading = inner.headingOf(tree)
	c.fleet.warnings = append(c.fleet.warnings, inner.lint(tree, u.typ == Bool)...)
	if u.typ == Float && target.function == "other" {
		inner.useResult(tree, anyPart)
	} else if u.typ == Float {
		inner.useResult(tree, tallyPart)
	}
	inner.tree = &parser.Tree{Node: tree}
	c.topic.inner = append(c.topic.inner, inner)
	k.args[i] = &ast.ConstantNode{Value: u}
	k.args[i].SetLocation(tree.Location())
	return u, nil
}

func (c *checker) isLocal(n node) bool {
	id, ok := n.(*ast.IdentifierNode)
	return ok && slices.ContainsFunc(c.locals, func(l local) bool { return l.name == id.Value })
}

// replacedArgument returns what fleetArgument has left among a call's arguments, or nil.
func replacedArgument(arguments []node) *uncheckedCall {
	for _, a := range arguments {
		if constant, ok := a.(*ast.ConstantNode); ok {
			u, _ := constant.Value.(*uncheckedCall)
			return u
		}
	}
	return nil
}

// argumentText returns argument i of the call whose name starts at a character of a valid text.
func argumentText(text string, callAt, i int) string {
	call := []rune(text)[callAt:]
	tokens, _ := lexer.Lex(file.NewSource(string(call))) // the parser has accepted it
	var argument []lexer.Token
	depth := 0
	for _, token := range tokens[2:] { // after the name and the bracket
		switch {
		case token.Is(lexer.Bracket, "(", "[", "{"):
			depth++
		case token.Is(lexer.Bracket):
			depth--
		}
		ends := depth < 0 || depth == 0 && token.Is(lexer.Operator, ",")
		if ends && i == 0 {
			break
		}
		argument = append(argument, token)
		if ends {
			argument = nil
			i--
		}
	}
	return string(call[argument[0].From:argument[len(argument)-1].To])
}

// passesOnCustom reports whether a call is other with a field of custom, whose type its use decides.
func passesOnCustom(n *ast.CallNode) bool {
	u := replacedArgument(n.Arguments)
	return u != nil && u.untyped && u.call.function == "other"
}

// resolveFleet rewrites a call of a fleet function to a lookup in the tick's frame.
func (c *checker) resolveFleet(n *ast.CallNode) {
	u := replacedArgument(n.Arguments)
	if u == nil {
		return
	}
	typ := u.typ
	if passesOnCustom(n) {
		typ = c.types[n]
	}
	call := u.call.withType(typ)
	c.fleet.resolved = append(c.fleet.resolved, call)
	n.Callee.(*ast.IdentifierNode).Value = fleetLookupName(c.types[n])
	n.Arguments = []node{&ast.IdentifierNode{Value: "nearest"}, &ast.ConstantNode{Value: call}}
}
