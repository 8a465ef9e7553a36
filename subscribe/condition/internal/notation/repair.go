package notation

import (
	"slices"
	"strconv"
	"strings"
)

// Mistake is a kind of error that only the types or names in a text reveal.
type Mistake int

// The mistakes that Repair knows.
const (
	NoMistake    Mistake = iota
	NegatedValue         // at `not` or `!`, whose operand is not a boolean
	ListOnLeft           // at a comparison of a list with one value
	ListOnRight          // the same with the sides exchanged
	UnknownOwner         // in a dotted name that may start with a robot's name
)

// Repair corrects one mistake, which the compiler has found at an offset in characters.
// The result has no reasons if there is no remedy.
func Repair(text string, mistake Mistake, at int, language Language) Correction {
	c := corrector{Language: language}
	c.scan(text)
	i := slices.IndexFunc(c.tokens, func(t token) bool { return t.at <= at && at < t.at+len([]rune(t.text)) })
	if i < 0 {
		return Correction{}
	}
	if hyphenatedPattern.MatchString(c.text(i)) {
		mistake = UnknownOwner // the compiler's error is about some part of the name
	}
	switch mistake {
	case NegatedValue:
		c.groupNegation(i)
	case ListOnLeft:
		c.quantify(i, span{c.boundary(i, -1, c.endsOperand) + 1, i})
	case ListOnRight:
		c.quantify(i, span{i + 1, c.boundary(i, 1, c.endsOperand)})
	case UnknownOwner:
		c.removeOwner(i)
	}
	return c.result()
}

// groupNegation corrects `not a < b`, whose `not` is token i.
func (c *corrector) groupNegation(i int) {
	negated := span{i + 1, c.boundary(i, 1, c.endsTerm)}
	if !c.isComparison(c.boundary(i, 1, c.endsOperand)) {
		return
	}
	reason := "`" + c.text(i) + "` applies only to the value after it, so put the comparison in brackets"
	c.rewrite(negated, i, "("+c.join(negated)+")", reason)
}

// quantify corrects `list < 1`, whose operator is token i.
func (c *corrector) quantify(i int, list span) {
	term := c.around(i, c.endsTerm)
	isNested := c.has(span{term.from, list.from}, "#") || c.has(span{list.to, term.to}, "#")
	if isNested || list.from == list.to || c.text(i-1) == "not" {
		return
	}
	// "Not equal" and "the ranges are beyond" are statements about every element.
	function := "any"
	elements := c.join(list)
	isLowerBound := list.to == i && c.text(i)[0] == '>' || list.from > i && c.text(i)[0] == '<'
	isInterval := term.from < list.from && list.to < term.to
	if c.text(i) == "!=" || isLowerBound && !isInterval && strings.Contains(elements, ".ranges") {
		function = "all"
	}
	test := strings.TrimSpace(c.join(span{term.from, list.from}) + " # " + c.join(span{list.to, term.to}))
	const reason = "a list cannot be compared with one value; `any` tests whether some element passes, and `all` whether each does"
	c.rewrite(term, i, function+"("+elements+", "+test+")", reason)
}

// ownerWords are first names that stand for no particular robot, with their replacements.
var ownerWords = map[string]string{"robot": "", "self": "", "this": "", "previous": "prev.", "last": "prev.", "old": "prev."}

// removeOwner corrects `r1.laser.min`, which is token i.
func (c *corrector) removeOwner(i int) {
	owner, field, _ := strings.Cut(c.text(i), ".")
	if !c.IsReading(field) {
		return
	}
	if prefix, isWord := ownerWords[owner]; isWord {
		c.replace(i, 1, prefix+field, "write `"+prefix+field+"` instead of `"+c.text(i)+"`")
		return
	}
	name := strconv.Quote(owner)
	fromOther := "other(" + name + ", " + field + ")"
	reason := "a field takes no robot name; select the robot with `robot == " + name + "`"
	if c.IsExpression(fromOther) {
		reason += ", or read its value for every robot with `" + fromOther + "`"
	}
	if !c.IsCondition || !c.readsOnly(owner) {
		c.replace(i, 1, fromOther, reason)
		return
	}
	c.note(i, reason)
	for k := range c.tokens {
		c.tokens[k].text = strings.TrimPrefix(c.text(k), owner+".")
	}
	whole := span{0, len(c.tokens)}
	rest := c.join(whole)
	if c.has(whole, "||", "or", "?", ";", "|", "if") {
		rest = "(" + rest + ")"
	}
	c.rewrite(whole, i, "robot == "+name+" && "+rest, reason)
}

// readsOnly reports whether the text reads nothing of any robot but the fields after one owner's name.
func (c *corrector) readsOnly(owner string) bool {
	return !slices.ContainsFunc(c.tokens, func(t token) bool {
		first, rest, _ := strings.Cut(t.text, ".")
		return first != owner && (c.ReadsRobot(first) || c.IsReading(rest))
	})
}
