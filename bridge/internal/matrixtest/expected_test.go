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
}{
	// A published scanner that has died is forgotten.
	{errMoves, `/obstacle/published-dead/`},
	// A press is refused or missed while the robot or its broker is away.
	{errMoves, `/(emergency|stop-all)/imminent/.*(reconnect|restart|crash)`},
	// A new standby takes the last reading of a hung program for a current one.
	{errMoves, `/(door|stop-all)/hung/.*new-standby`},
	// A published robot does not return to its world after its own broker has restarted.
	{errStuck, `^linked/(door|stop-all)/.*peer-`},
	// The last reading of a program that reports only changes is lost.
	{errStuck, `/door/changes-only/`},
}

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
