package condition

import (
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
)

// reserved lists the names that let cannot declare. Never add to it: stored
// conditions may declare any other name, so let shadows every newer one.
var reserved = strings.Fields(`
	robot world interface index time prev true false

	laser sonar position bumper fiducial power gps imu blobfinder gripper localize ir ptz aio
	dio joystick planner position1d actarray limb health wifi rfid wsn speech_recognition
	blinkenlight coopobject

	sector distance inside deg angle_diff any all none one count filter map sum mean median
	min max len abs floor ceil round int float lower upper trim hasPrefix hasSuffix`)

// taken reports whether a let in the current scope cannot declare the name.
func (c *checker) taken(name string) bool {
	return slices.Contains(reserved, name) || slices.ContainsFunc(c.locals, func(l local) bool { return l.name == name })
}

// bind records that an identifier refers to the value of a let, or # to the
// elements of a list.
func (c *checker) bind(id node, value *node) {
	if c.bound == nil {
		c.bound = map[node]*node{}
	}
	c.bound[id] = value
}

// localPrefix begins the name of a local in a resolved tree.
const localPrefix = "let "

// resolve applies the resolver to a checked tree.
func (c *checker) resolve(tree *node) {
	ast.Walk(tree, resolver{c})
	if len(c.calls) > 0 {
		ast.Walk(tree, localPruner{})
	}
}

// localPruner drops the locals that a resolved tree does not use. Otherwise a part that only the
// argument of a window uses would be read outside the window too.
type localPruner struct{}

// Visit implements ast.Visitor.
func (localPruner) Visit(at *node) {
	if let, ok := (*at).(*ast.VariableDeclaratorNode); ok && !usesLocal(let.Expr, let.Name) {
		*at = let.Expr
	}
}

// usesLocal reports whether a resolved tree has the name of a local.
func usesLocal(tree node, name string) bool {
	return ast.Find(tree, func(n node) bool {
		id, ok := n.(*ast.IdentifierNode)
		return ok && id.Value == name
	}) != nil
}

// resolver rewrites a checked tree so that later stages need not track scopes.
// Locals get names that cannot collide with the schema's, and named constants
// become literals.
type resolver struct{ *checker }

// Visit rewrites one node. Chained comparisons share nodes, so it may see a
// node twice.
func (r resolver) Visit(at *node) {
	r.resolveCustom(at)
	switch n := (*at).(type) {
	case *ast.VariableDeclaratorNode:
		n.Name = localPrefix + strings.TrimPrefix(n.Name, localPrefix)
	case *ast.CallNode:
		r.resolveFleet(n)
		r.resolveTemporal(n)
	case *ast.IdentifierNode:
		if r.bound[n] != nil {
			n.Value = localPrefix + strings.TrimPrefix(n.Value, localPrefix)
		} else if k := findConstant(n.Value); k != nil {
			ast.Patch(at, &ast.FloatNode{Value: k.value})
			r.types[*at] = Float
		}
	}
	r.resolvePart(at)
}
