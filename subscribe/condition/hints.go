package condition

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/expr-lang/expr/ast"
)

// maxRepeatedNodes bounds the part of a text that a hint repeats, which may not be checked yet.
const maxRepeatedNodes = 40

// operatorHint ends the message about a function that conditions write with operators, or returns "".
func operatorHint(name string, arguments []node) string {
	if len(arguments) != 2 || countNodes(maxRepeatedNodes, arguments...) > maxRepeatedNodes {
		arguments = []node{&ast.IdentifierNode{Value: "a"}, &ast.IdentifierNode{Value: "b"}}
	}
	switch strings.ToLower(name) {
	case "pow", "power":
		return ": write `" + operandText(arguments[0]) + " ** " + operandText(arguments[1]) + "`"
	case "mod", "fmod":
		return ": write `" + remainderText(arguments[0], arguments[1]) + "`"
	}
	return ""
}

// remainderText returns a modulo b for any numbers.
func remainderText(a, b node) string {
	return fmt.Sprintf("(%[1]s - %[2]s * floor(%[1]s / %[2]s))", operandText(a), operandText(b))
}

// operandText prints a node so that it can stand beside any operator.
func operandText(n node) string {
	switch n.(type) {
	case *ast.BinaryNode, *ast.UnaryNode, *ast.ConditionalNode, *ast.VariableDeclaratorNode:
		return "(" + textOf(n) + ")"
	}
	return textOf(n)
}

var ownerName = regexp.MustCompile(`(\w+)[.,)]`)

// previousHint ends the message about a name after prev that is no interface. For a field, it prefers
// an interface that the text names.
func (c *checker) previousHint(name string) string {
	var owners []string
	for _, match := range ownerName.FindAllStringSubmatch(c.place.text, MaxNodes) {
		owners = append(owners, match[1])
	}
	for _, owner := range append(owners, interfaceNames()...) {
		if i := findInterface(owner); i != nil && i.attribute(name) != nil {
			return ": each interface has its own previous reading, so name one, as in `" + attributeKey(owner, name, true) + "`"
		}
	}
	return didYouMean(name, interfaceNames())
}

// maxRangeHint ends the message about the max_range of a sonar or IR array. Their max is no substitute.
func maxRangeHint(sensor string) string {
	return ": not every such device reports it, so use a distance just below your sensor's reach, as in `" + sensor + ".min < 4.9` for 5 m"
}
