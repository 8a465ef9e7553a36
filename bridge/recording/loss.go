package recording

import (
	"fmt"
	"maps"
	"math"
	"strings"
	"time"

	"callboard/internal/phrase"
	"callboard/internal/sorting"
)

// LossCause is why a Lost record's messages are missing. Readers take a cause
// that they do not know for Dropped.
type LossCause string

// Causes of a loss.
const (
	Dropped        LossCause = ""          // a queue overflowed, or a broker lost its store
	NoAnswer       LossCause = "no_answer" // the robot has not answered so far; an Up withdraws this
	UnconfirmedEnd LossCause = "end"       // the recorder stopped waiting for the robot's last readings
)

// Loss is what a recorder has missed of one robot.
type Loss struct {
	Robot, World   string
	Messages       uint64 // dropped and counted
	HasUncounted   bool   // an unknown number were dropped
	NeverAnswered  bool
	EndUnconfirmed bool
	MissingEnd     MissingEnd // zero if unknown
}

// MissingEnd is the time at the end of a recording for which a robot's readings have not arrived.
type MissingEnd struct{ From, To time.Time }

// describe returns a clause about the robots that lack this end.
func (e MissingEnd) describe(robots []string) string {
	const reason = ", because the recorder stopped waiting for them"
	if e.From.IsZero() {
		return "the last readings of " + someNames(robots) + " may be missing" + reason
	}
	seconds := max(1, math.Round(e.To.Sub(e.From).Seconds()))
	return fmt.Sprintf("the last %.0f s of %s are missing, from %s UTC%s", seconds, someNames(robots), e.From.Format(time.TimeOnly), reason)
}

// Losses adds up the Lost records of one run. The zero value is empty.
type Losses struct {
	byRobot  map[string]Loss
	answered map[string]bool
}

// Add takes a record of any kind.
func (l *Losses) Add(rec *Record) {
	if rec.Kind != Up && rec.Kind != Lost {
		return
	}
	if l.byRobot == nil {
		l.byRobot = map[string]Loss{}
		l.answered = map[string]bool{}
	}
	if rec.Kind == Up {
		l.answered[rec.Robot] = true
		return
	}
	loss := l.byRobot[rec.Robot]
	loss.Robot = rec.Robot
	loss.World = rec.World
	switch {
	case rec.Cause == NoAnswer:
		loss.NeverAnswered = true
	case rec.Cause == UnconfirmedEnd:
		loss.EndUnconfirmed = true
		if !rec.MissingFrom.IsZero() {
			loss.MissingEnd = MissingEnd{rec.MissingFrom.UTC(), rec.Logged.UTC()}
		}
	case rec.Count == 0:
		loss.HasUncounted = true
	default:
		loss.Messages += rec.Count
	}
	l.byRobot[rec.Robot] = loss
}

// All returns the losses, by robot name.
func (l *Losses) All() (all []Loss) {
	for _, robot := range sorting.SortedFunc(maps.Keys(l.byRobot), phrase.Compare) {
		loss := l.byRobot[robot]
		loss.NeverAnswered = loss.NeverAnswered && !l.answered[robot]
		if loss != (Loss{Robot: robot, World: loss.World}) {
			all = append(all, loss)
		}
	}
	return all
}

// DescribeLosses returns a clause for each kind of loss, with the robots that it affects.
func DescribeLosses(losses []Loss) (clauses []string) {
	var absent, counted, uncounted []string
	var ends []MissingEnd
	cut := map[MissingEnd][]string{}
	var messages uint64
	for _, loss := range losses {
		if loss.NeverAnswered {
			absent = append(absent, loss.Robot)
		}
		if loss.Messages > 0 {
			counted = append(counted, loss.Robot)
			messages += loss.Messages
		}
		if loss.HasUncounted {
			uncounted = append(uncounted, loss.Robot)
		}
		if loss.EndUnconfirmed {
			if cut[loss.MissingEnd] == nil {
				ends = append(ends, loss.MissingEnd)
			}
			cut[loss.MissingEnd] = append(cut[loss.MissingEnd], loss.Robot)
		}
	}
	if absent != nil {
		clauses = append(clauses, someNames(absent)+" never answered")
	}
	if counted != nil {
		clauses = append(clauses, fmt.Sprintf("the recorder missed %s of %s", phrase.Plural(int(messages), "message"), someNames(counted)))
	}
	if uncounted != nil {
		clauses = append(clauses, "the recorder missed some messages of "+someNames(uncounted))
	}
	for _, end := range ends {
		clauses = append(clauses, end.describe(cut[end]))
	}
	return clauses
}

// maxNamed is the number of robots that a clause names.
const maxNamed = 20

func someNames(robots []string) string {
	if len(robots) <= maxNamed {
		return strings.Join(robots, ", ")
	}
	return strings.Join(robots[:maxNamed], ", ") + " and " + phrase.Plural(len(robots)-maxNamed, "more robot")
}
