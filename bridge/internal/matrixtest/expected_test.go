package matrixtest

import (
	"errors"
	"regexp"
)

// expectedFailures are cells that may break one promise, because of a published input or an
// event topic. A pattern is matched against TOPOLOGY/RECIPE/SITUATION/INTERRUPTION/....
var expectedFailures = []struct {
	verdict error
	cells   string
}{}

func (c cell) isExpectedToFail(err error) bool {
	if c.situation.input != program && c.situation.input != lift {
		return false
	}
	for _, expected := range expectedFailures {
		if errors.Is(err, expected.verdict) && regexp.MustCompile(expected.cells).MatchString(c.String()) {
			return true
		}
	}
	return false
}
