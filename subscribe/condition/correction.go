package condition

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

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
	fix, other := c.correct(text, condition, problem)
	if len(fix.Reasons) == 0 {
		return nil, problem
	}
	better := placer{text}.error(fix.At, protocol.BadCondition, "%s", strings.Join(fix.Reasons, "; "))
	if other != nil {
		if slices.Compare([]int{problem.Line, problem.Column}, []int{better.Line, better.Column}) < 0 {
			return nil, problem // an unrelated error comes first
		}
		if strings.Contains(better.Message, "instead of `&`") || strings.Contains(better.Message, "instead of `|`") {
			better.Message += "; for bits, use `bitand` and `bitor`"
		}
		if strings.HasPrefix(other.Message, "unknown ") {
			better.Message += "; " + other.Message
		}
	} else if !fix.IsAmbiguous && !strings.ContainsFunc(fix.Text, func(r rune) bool { return !unicode.IsGraphic(r) }) {
		better.Message += ": did you mean `" + fix.Text + "`?"
	}
	return nil, better
}

// maxRepairs bounds the compilations for one corrected text.
const maxRepairs = 6

// correct corrects the notation of a text that fails with problem, and then the mistakes that the
// compiler finds, one at a time. It also returns the error of the result.
func (c *Compiler) correct(text string, condition bool, problem *Error) (notation.Correction, *Error) {
	language := notation.Language{
		Arity: maxArity, InDegrees: inDegrees, InPercent: inPercent, IsReading: isReadingName, ReadsRobot: readsRobot,
		InSeconds: inSeconds, TakesSeconds: takesSeconds, IsExpression: c.isExpression, IsCondition: condition,
	}
	fix := notation.Correct(text, language)
	if len(fix.Reasons) > 0 {
		text = fix.Text
		_, problem = c.compile(text, condition)
	}
	for repairs := 0; problem != nil && repairs < maxRepairs; repairs++ {
		repair := notation.Repair(text, mistakeOf(problem), offsetOf(text, problem), language)
		if len(repair.Reasons) == 0 {
			break
		}
		if len(fix.Reasons) == 0 {
			fix.At = repair.At
		}
		if !slices.Contains(fix.Reasons, repair.Reasons[0]) {
			fix.Reasons = append(fix.Reasons, repair.Reasons[0])
		}
		text = repair.Text
		fix.Text = text
		_, problem = c.compile(text, condition)
	}
	return fix, problem
}

// mistakeOf classifies an error of the checker by its message.
func mistakeOf(problem *Error) notation.Mistake {
	message := problem.Message
	operator, _, _ := strings.Cut(strings.TrimPrefix(message, "`"), "`")
	isComparison := flipped[operator] != ""
	isListOnLeft := strings.Contains(message, "left is a list")
	isListOnRight := strings.Contains(message, "right is a list")
	isUnknownName := strings.HasPrefix(message, "unknown name ") && !strings.HasSuffix(message, suggest("prev"))
	switch {
	case operator == "not" || operator == "!":
		return notation.NegatedValue
	case isComparison && isListOnLeft && !isListOnRight, strings.HasPrefix(message, "`in` cannot search for a list"):
		return notation.ListOnLeft
	case isComparison && isListOnRight && !isListOnLeft:
		return notation.ListOnRight
	case isUnknownName, strings.HasPrefix(message, "a string has no "), strings.HasPrefix(message, "`last` is a function"):
		return notation.UnknownOwner
	}
	return notation.NoMistake
}

// offsetOf returns the place of an error in characters from the start of its text.
func offsetOf(text string, problem *Error) int {
	lines := strings.SplitAfter(text, "\n")
	before := strings.Join(lines[:min(max(problem.Line-1, 0), len(lines))], "")
	return utf8.RuneCountInString(before) + problem.Column - 1
}

// isExpression implements notation.Language.IsExpression.
func (c *Compiler) isExpression(text string) bool {
	_, problem := c.compile(text, false)
	return problem == nil
}

// isReadingName implements notation.Language.IsReading.
func isReadingName(name string) bool {
	kind, _, _ := strings.Cut(strings.TrimPrefix(name, "prev."), ".")
	return findInterface(kind) != nil
}

// readsRobot implements notation.Language.ReadsRobot.
func readsRobot(name string) bool {
	if f := findFunction(name); f != nil {
		return name == "topic" || f.reads != nil && f.reads.kinds != 0
	}
	return name == "prev" || findInterface(name) != nil || findVariable(name) != nil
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
func inDegrees(name string) bool { return unitOf(name) == "deg" || name == "sector" || name == "deg" }

// inPercent implements notation.Language.InPercent.
func inPercent(name string) bool { return unitOf(name) == "%" || unitOf(synonyms[name]) == "%" }

// inSeconds implements notation.Language.InSeconds.
func inSeconds(name string) bool {
	return unitOf(name) == "s" || name == "time" || name == "age" || name == "elapsed"
}

// takesSeconds implements notation.Language.TakesSeconds.
func takesSeconds(function string, argument int) bool {
	f := findFunction(function)
	if f == nil {
		return false
	}
	parameters := strings.Split(f.Args, ", ")
	if argument >= len(parameters) {
		return false
	}
	name := parameters[argument]
	isPastBound := parameters[0] == "p" && (name == "a" || name == "b")
	return name == "T" || isPastBound
}

// unitOf returns the unit of a field such as prev.laser.min, or "".
func unitOf(name string) string {
	kind, field, _ := strings.Cut(strings.TrimPrefix(name, "prev."), ".")
	if i := findInterface(kind); i != nil && i.attribute(field) != nil {
		return i.attribute(field).Unit
	}
	return ""
}
