package worldfile

import (
	"fmt"
	"strings"

	"callboard/internal/problem"
)

const surplusEnding = "; the surplus is ignored, as in Stage"

// warnOfSurplus warns of a tuple with more than most values. what describes the right ones.
func (in *interpreter) warnOfSurplus(p *Property, most int, what string) {
	if len(p.Values) > most {
		in.once(fmt.Sprint("surplus ", p.Pos), p.Pos, "%s has %d values; expected %s%s", p.Name, len(p.Values), what, surplusEnding)
	}
}

// Surplus reports whether a problem of Load is about a tuple with too many values, and describes that tuple.
func Surplus(p problem.Problem) (description string, isSurplus bool) {
	return strings.CutSuffix(p.Message, surplusEnding)
}
