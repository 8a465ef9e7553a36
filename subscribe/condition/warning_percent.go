package condition

import (
	"regexp"

	"github.com/expr-lang/expr/ast"
)

// percentInSum matches a % that is spaced like a unit before a sum, from the character before it.
var percentInSum = regexp.MustCompile(`^\d%\s*[+-]\s`)

// percentAsRemainder checks for 100% - 20, which is the remainder of 100 and -20.
func (l *linter) percentAsRemainder(n *ast.BinaryNode) {
	if n.Operator != "%" {
		return
	}
	number, isNumber := n.Left.(*ast.IntegerNode)
	signed, isSigned := n.Right.(*ast.UnaryNode)
	text := []rune(l.place.text)
	at := n.Location().From
	if !isNumber || !isSigned || at < 1 || at > len(text) || !percentInSum.MatchString(string(text[at-1:])) {
		return
	}
	l.warn(n, "`%%` is the remainder, not a unit: for a value in percent, write `%d %s %s`", number.Value, signed.Operator, operandText(signed.Node))
}
