package condition

import (
	"slices"
	"strings"
	"unicode"

	"callboard/subscribe/condition/internal/notation"
	"callboard/subscribe/protocol"
)

// maxCorrected is the length in bytes of the longest text that an error repeats
// in corrected form.
const maxCorrected = 1000

// compileOrCorrect compiles a text. If the text fails because of everyday
// notation, such as `AND` or `30deg`, the error explains that. It includes the
// corrected text only if that compiles.
func (c *Compiler) compileOrCorrect(text string, condition bool) (*Program, *Error) {
	p, problem := c.compile(text, condition)
	if problem == nil || problem.Code != protocol.BadCondition || len(text) > maxCorrected {
		return p, problem
	}
	fix := notation.Correct(text, notation.Language{Arity: maxArity, InDegrees: inDegrees})
	if len(fix.Reasons) == 0 {
		return nil, problem
	}
	better := placer{text}.error(fix.At, protocol.BadCondition, "%s", strings.Join(fix.Reasons, "; "))
	if _, other := c.compile(fix.Text, condition); other != nil {
		if slices.Compare([]int{problem.Line, problem.Column}, []int{better.Line, better.Column}) < 0 {
			return nil, problem // an unrelated error comes first
		}
		if strings.Contains(better.Message, "instead of `&`") || strings.Contains(better.Message, "instead of `|`") {
			better.Message += "; for bits, use `bitand` and `bitor`"
		}
		if strings.HasPrefix(other.Message, "unknown ") {
			better.Message += "; " + other.Message
		}
	} else if !strings.ContainsFunc(fix.Text, func(r rune) bool { return !unicode.IsGraphic(r) }) {
		better.Message += ": did you mean `" + fix.Text + "`?"
	}
	return nil, better
}

// maxArity implements notation.Language.Arity.
func maxArity(name string) (int, bool) {
	switch f := findFunction(name); {
	case f == nil:
		return 0, false
	case name == "min" || name == "max" || name == "concat" || name == "mean" || name == "median":
		return MaxNodes, true
	case name == "sum":
		return 2, true
	default:
		return strings.Count(f.Args, ",") + 1, true
	}
}

// inDegrees implements notation.Language.InDegrees.
func inDegrees(name string) bool {
	kind, field, _ := strings.Cut(strings.TrimPrefix(name, "prev."), ".")
	if i := findInterface(kind); i != nil {
		a := i.attribute(field)
		return a != nil && a.Unit == "deg"
	}
	return name == "sector" || name == "deg"
}
