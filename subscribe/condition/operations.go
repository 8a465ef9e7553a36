package condition

import (
	"math"
	"reflect"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/vm/runtime"
)

// The operations that meter expr's operators.

func runRead(m *machine, args []any) any {
	m.chargeReading(args[0])
	return args[0]
}

func runCopied(m *machine, args []any) any {
	m.chargeCopying(args[0])
	return args[0]
}

func runInteger(_ *machine, args []any) any { return mustInteger(args[0]) }

// loopOperation charges some steps for each element of a list, and returns it.
func loopOperation(steps int) operation {
	return func(m *machine, args []any) any {
		if _, isText := args[0].(string); isText {
			panic(mismatch(args[0], "a list"))
		}
		m.charge(copySteps + float64(steps)*float64(lengthOf(args[0])))
		return args[0]
	}
}

// rangeOf returns a node if it is a range such as 1..3, or nil.
func rangeOf(n node) *ast.BinaryNode {
	if bounds, ok := n.(*ast.BinaryNode); ok && bounds.Operator == ".." {
		return bounds
	}
	return nil
}

func runRange(m *machine, args []any) any {
	from := mustInteger(args[0])
	to := mustInteger(args[1])
	if to < from {
		return []int{}
	}
	m.charge(2 * (float64(uint(to)-uint(from)) + 1))
	return runtime.MakeRange(from, to)
}

// runInRange searches a range without making it.
func runInRange(_ *machine, args []any) any {
	from := mustInteger(args[1])
	to := mustInteger(args[2])
	if i, isInteger := args[0].(int); isInteger {
		return from <= i && i <= to
	}
	x, isNumber := toNumber(args[0])
	return isNumber && x == math.Trunc(x) && float64(from) <= x && x <= float64(to)
}

// memberOperation reads a field or an element of a value whose type the checker does not know.
func memberOperation(isOptional bool) operation {
	return func(m *machine, args []any) any {
		owner := args[0]
		key := args[1]
		m.chargeReading(key)
		switch kind := reflect.ValueOf(owner).Kind(); {
		case owner == nil && isOptional:
			return nil
		case kind == reflect.Slice:
			return runtime.Fetch(owner, mustInteger(key))
		case kind != reflect.Map:
			panic(mismatch(owner, "a list or a map"))
		}
		if message, isMessage := owner.(plainMessage); isMessage {
			return must(message.field(must(asText(key))))
		}
		return runtime.Fetch(owner, key)
	}
}

// compileSteps is the cost of compiling a pattern, for each of its states.
const compileSteps = 50

// pattern is a regular expression, and the steps that it takes for each character.
type pattern struct {
	*regexp.Regexp
	size float64
}

// compilePattern takes a pattern that checkPattern accepts.
func compilePattern(text string) pattern {
	return pattern{regexp.MustCompile(text), float64(patternSize(must(syntax.Parse(text, syntax.Perl))))}
}

// matchOperation implements matches. It compiles a constant pattern only once.
func matchOperation(source node) operation {
	var fixed pattern
	if text, isConstant := source.(*ast.StringNode); isConstant {
		fixed = compilePattern(text.Value)
	}
	return func(m *machine, args []any) any {
		if args[0] == nil || args[1] == nil {
			return false
		}
		p := fixed
		if p.Regexp == nil {
			p = m.compilePattern(must(asText(args[1])))
		}
		if bytes, isBytes := args[0].([]byte); isBytes {
			args[0] = string(bytes)
		}
		text := must(asText(args[0]))
		m.charge(float64(1+len(text)) * p.size / bytesPerStep)
		return p.MatchString(text)
	}
}

func (m *machine) compilePattern(text string) pattern {
	m.charge(compileSteps * float64(20+len(text)))
	m.charge(classSteps(text))
	if why := checkPattern(text); why != "" {
		panic(failuref("`matches` failed: %s", why))
	}
	p := compilePattern(text)
	m.charge(compileSteps * p.size)
	return p
}

// unicodeClassSteps is the cost of parsing a class such as \pL, which has hundreds of ranges.
const unicodeClassSteps = 5000

var ignoresCase = regexp.MustCompile(`\(\?[a-zA-Z]*i`)

// classSteps bounds the cost of parsing the character classes of a pattern. If the pattern ignores
// case, the parser visits each character of a range.
func classSteps(text string) float64 {
	steps := unicodeClassSteps * float64(strings.Count(text, `\p`)+strings.Count(text, `\P`))
	if !ignoresCase.MatchString(text) {
		return steps
	}
	highest := max(slices.Max([]rune(text)), 0o777) // the highest octal escape
	if strings.Contains(text, `\x{`) {
		highest = unicode.MaxRune
	}
	const lastWithCase = 0x1E943 // the parser visits none beyond it
	return steps + float64(min(highest, lastWithCase))*float64(strings.Count(text, "-"))
}
