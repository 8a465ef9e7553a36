package matrixtest

import (
	"errors"
	"fmt"
	"testing"
)

const (
	standingMargin = 0.02  // m
	recoveryTime   = 5.0   // s, plus the rule's window
	watchTime      = 1.0   // s for which a recovered robot must keep driving
	judgeStep      = 0.02  // s
	speedTolerance = 0.001 // m/s
)

var (
	errMoves = errors.New("MOVES")
	errStuck = errors.New("STUCK")
)

// outcome is what the robots did in a run. Times are in s.
type outcome struct {
	tracks      []track
	unreachable []float64
	brokenAt    float64 // the first interruption began
	deadline    float64 // robots must drive again
	details     string  // answers of why, and logs
}

func (o outcome) end() float64 { return o.deadline + watchTime }

// judge returns the broken promises.
func judge(s situation, without, with outcome) []error {
	var broken []error
	note := func(err error) {
		if err != nil {
			broken = append(broken, err)
		}
	}
	if s.invariant != nil {
		note(s.invariant(s, with))
	}
	for i := range s.routes {
		if s.invariant == nil {
			note(neverFurther(s, i, without, with))
		}
		note(drivesAgain(s, i, without, with))
	}
	return broken
}

func movingMargin(s situation, robot int, o outcome) float64 {
	return s.routes[robot].asks * (s.reactionTime() + o.unreachable[robot])
}

func neverFurther(s situation, robot int, without, with outcome) error {
	reference := without.tracks[robot]
	margin := movingMargin(s, robot, with)
	standsThroughout := reference.travelAt(with.end()) == reference.travelAt(with.brokenAt)
	if standsThroughout {
		margin = standingMargin
	}
	leadAt := func(at float64) float64 { return with.tracks[robot].travelAt(at) - reference.travelAt(at) }
	earlierLead := leadAt(with.brokenAt) // from the order of goroutines, not from the interruption
	for at := with.brokenAt; at <= with.end(); at += judgeStep {
		if leadAt(at)-earlierLead > margin {
			return fmt.Errorf("r%d %w: it is over %.2f m ahead at %.2f s, and %.2f m in the end", robot, errMoves, margin, at, leadAt(with.end()))
		}
	}
	return nil
}

// drivesAgain also notices a limit above 0 that should never have applied, and has not ended.
func drivesAgain(s situation, robot int, without, with outcome) error {
	if s.routes[robot].ends == stands {
		return nil
	}
	speed := with.tracks[robot].lowestSpeed(with.deadline, with.end())
	least := without.tracks[robot].lowestSpeed(breakAt, without.end())
	if speed == 0 || speed < least-speedTolerance {
		return fmt.Errorf("r%d %w: its speed is %.2f m/s after %.2f s", robot, errStuck, speed, with.deadline)
	}
	return nil
}

// oneRobotInLane lets the loser of a race enter only as far as it takes to stop it.
// drivesAgain shows that there was a winner.
func oneRobotInLane(s situation, o outcome) error {
	for at := 0.0; at <= o.end(); at += judgeStep {
		inside := 0
		for i, r := range s.routes {
			distance := zoneStart - r.x
			if r.isOncoming {
				distance = r.x - zoneEnd
			}
			depth := o.tracks[i].travelAt(at) - distance
			if movingMargin(s, i, o) < depth && depth < zoneEnd-zoneStart {
				inside++
			}
		}
		if inside > 1 {
			return fmt.Errorf("the loser %w: both robots are in the lane at %.2f s", errMoves, at)
		}
	}
	return nil
}

func TestJudge(t *testing.T) {
	stopsAt := func(second float64) track { return track{{0, 0, cruise}, {second, cruise * second, 0}} }
	driving := track{{0, 0, cruise}}
	for name, tt := range map[string]struct {
		without, with track
		unreachable   float64
		want          error
	}{
		"twitches":          {with: track{{8, 0.019, 0}}},
		"creeps":            {with: track{{8, 0.021, 0}}, unreachable: 2, want: errMoves},
		"stops in time":     {without: stopsAt(8), with: stopsAt(8.59)},
		"stops late":        {without: stopsAt(8), with: stopsAt(8.61), want: errMoves},
		"is unreachable":    {without: stopsAt(8), with: stopsAt(10.59), unreachable: 2},
		"recovers":          {without: driving, with: append(stopsAt(8), leg{13.9, 4, cruise})},
		"recovers late":     {without: driving, with: append(stopsAt(8), leg{14.1, 4, cruise}), want: errStuck},
		"stays slowed down": {without: driving, with: append(stopsAt(8), leg{9, 4, slowed}), want: errStuck},
	} {
		s := setup{}.alone(name, tt.without.legAt(30).speed)
		without := outcome{tracks: []track{tt.without}, deadline: 30}
		with := outcome{tracks: []track{tt.with}, unreachable: []float64{tt.unreachable}, brokenAt: breakAt, deadline: 14}
		if got := errors.Join(judge(s, without, with)...); !errors.Is(got, tt.want) {
			t.Errorf("a robot that %s: got %v, want %v", name, got, tt.want)
		}
	}
	race, _ := findSituation("lane/race")
	if oneRobotInLane(race, outcome{tracks: []track{driving, driving}, unreachable: []float64{0, 0}, deadline: 14}) == nil {
		t.Error("two robots may drive through the lane at once")
	}
}
