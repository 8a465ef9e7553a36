package condition

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/expr-lang/expr/ast"
)

var (
	// plainGlob matches the patterns that have none of the other syntax of a regular expression.
	plainGlob = regexp.MustCompile(`^\^?[\pL\d_/: *?-]+$`)
	// starAfterWord matches a * that makes little sense as a repetition in a name.
	starAfterWord = regexp.MustCompile(`[\pL_/-]\*`)
	wholeGroup    = regexp.MustCompile(`^\^?\((?:\?:)?(.*)\)$`)
	globPart      = regexp.MustCompile(`(?s)\[[^\]]+\]|\\.|.`)
)

// wildcards checks for a pattern such as "r*" in a comparison that does not take one.
func (l *linter) wildcards(n *ast.BinaryNode) {
	switch n.Operator {
	case "==", "!=":
		l.wildcardName(n, n.Left, []node{n.Right})
		l.wildcardName(n, n.Right, []node{n.Left})
	case "startsWith", "endsWith", "contains":
		l.wildcardName(n, n.Left, []node{n.Right})
	case "in":
		if list, isList := l.unwrap(n.Right).(*ast.ArrayNode); isList {
			l.wildcardName(n, n.Left, list.Nodes)
		}
	case "matches":
		l.globAsRegexp(n)
	}
}

// isName reports whether a node is the name of a robot, a world or an interface.
func (l *linter) isName(n node) bool {
	return slices.Contains([]string{"robot", "world", "interface", "nearest.robot"}, l.known[n].name) || functionName(l.unwrap(n)) == "fleet_first"
}

// wildcardName checks a comparison of a name with some strings.
func (l *linter) wildcardName(comparison *ast.BinaryNode, name node, others []node) {
	if !l.isName(name) {
		return
	}
	var globs []string
	var first node
	for _, other := range others {
		text, isString := l.unwrap(other).(*ast.StringNode)
		if !isString {
			return
		}
		if _, err := path.Match(text.Value, ""); err != nil {
			return
		}
		if first == nil && strings.ContainsAny(text.Value, "*?[") {
			first = other
		}
		globs = append(globs, text.Value)
	}
	if first == nil {
		return
	}
	if comparison.Operator == "startsWith" || comparison.Operator == "contains" {
		globs[0] += "*"
	}
	if comparison.Operator == "endsWith" || comparison.Operator == "contains" {
		globs[0] = "*" + globs[0]
	}
	l.warn(first, "`%s` takes no wildcards: write `%s`", comparison.Operator, globTest(name, globs, l.isNegated(comparison)))
}

// globAsRegexp checks for x matches "r1*", which holds for every string that has an r.
func (l *linter) globAsRegexp(n *ast.BinaryNode) {
	pattern, isString := l.unwrap(n.Right).(*ast.StringNode)
	if !isString {
		return
	}
	globs := alternativeGlobs(pattern.Value)
	isMistaken := func(glob string) bool {
		endsInWildcard := strings.HasSuffix(glob, "*") || strings.HasSuffix(glob, "?")
		return endsInWildcard || l.isName(n.Left) && starAfterWord.MatchString(glob)
	}
	if slices.ContainsFunc(globs, isMistaken) {
		l.warn(n.Right, "`matches` takes a regular expression, in which `*` and `?` make the character before them optional: write `%s`",
			globTest(n.Left, globs, l.isNegated(n)))
	}
}

// alternativeGlobs splits a pattern such as "r1|r2*" or "^(r1|r2*)". It returns nil if the pattern
// has any other syntax of a regular expression.
func alternativeGlobs(pattern string) []string {
	if group := wholeGroup.FindStringSubmatch(pattern); group != nil {
		pattern = group[1]
	}
	var globs []string
	for _, alternative := range strings.Split(pattern, "|") {
		if !strings.ContainsAny(alternative, "*?") {
			alternative = strings.TrimSuffix(alternative, "$")
		}
		if !plainGlob.MatchString(alternative) {
			return nil
		}
		globs = append(globs, strings.TrimPrefix(alternative, "^"))
	}
	return globs
}

// globHint ends the message about an invalid regular expression that is a pattern such as "*_left", or returns "".
func (c *checker) globHint(n *ast.BinaryNode, pattern string) string {
	const maxLength = 60 // bytes
	globs := alternativeGlobs(pattern)
	isGlob := globs != nil && strings.ContainsAny(pattern, "*?")
	if !isGlob || len(pattern) > maxLength || countNodes(maxRepeatedNodes, n.Left) > maxRepeatedNodes {
		return ""
	}
	return "; for wildcards, write `" + globTest(n.Left, globs, c.isNegated(n)) + "`"
}

// isNegated reports whether an operator is written as != or with not before it, as in `not in`.
func (c *checker) isNegated(n *ast.BinaryNode) bool {
	text := []rune(c.place.text)
	before := strings.Fields(string(text[:min(n.Location().From, len(text))]))
	return n.Operator == "!=" || len(before) > 0 && strings.TrimLeft(before[len(before)-1], `)]"'`) == "not"
}

// globTest returns a condition that is true if a string matches one of some patterns, or none of them.
func globTest(subject node, globs []string, isNegated bool) string {
	test := operandText(subject) + " "
	if isNegated {
		test += "not "
	}
	literal := strings.Trim(globs[0], "*")
	if len(globs) == 1 && !strings.ContainsAny(literal, `*?[\`) {
		isOpenAtStart := strings.HasPrefix(globs[0], "*")
		isOpenAtEnd := strings.HasSuffix(globs[0], "*")
		switch {
		case isOpenAtStart && isOpenAtEnd:
			return test + "contains " + strconv.Quote(literal)
		case isOpenAtStart:
			return test + "endsWith " + strconv.Quote(literal)
		case isOpenAtEnd:
			return test + "startsWith " + strconv.Quote(literal)
		}
	}
	var expressions []string
	for _, glob := range globs {
		expressions = append(expressions, globPart.ReplaceAllStringFunc(glob, globPartAsRegexp))
	}
	expression := strings.Join(expressions, "|")
	if len(expressions) > 1 {
		expression = "(" + expression + ")"
	}
	return test + "matches " + strconv.Quote("^"+expression+"$")
}

func globPartAsRegexp(part string) string {
	switch {
	case part == "*":
		return ".*"
	case part == "?":
		return "."
	case len(part) > 1 && part[0] == '[':
		return part
	}
	return regexp.QuoteMeta(strings.TrimPrefix(part, `\`))
}
