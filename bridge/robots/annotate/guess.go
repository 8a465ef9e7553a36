package annotate

import (
	"math"

	"callboard/player"
)

const (
	motionSlack   = 0.05 // m and rad by which a model's motion may always differ from the odometry
	odometryError = 0.25 // further difference, as a part of the motion
	stretchLength = 0.2  // m or rad of equal motion that confirm a model
	carryDistance = 0.5  // m; a model that gains more on its robot may have been put elsewhere
	// Robots often drive straight at the same speed, so a refuted model must also turn alike.
	recoveryDistance = 1.0 // m
	recoveryTurn     = 1.0 // rad
)

// verdict says whether a guessed model is the robot.
type verdict uint8

const (
	undecided verdict = iota
	presumed          // the robot has never moved, so nothing contradicts its name
	confirmed
	carried // it was confirmed, and then it jumped
	refuted
)

// pairing is a robot's odometry and a model's true pose at one time.
type pairing struct{ odometry, truth player.Transform }

// travel is an amount of motion, in m and rad.
type travel struct{ distance, turn float64 }

func (t *travel) add(distance, turn float64) {
	t.distance += distance
	t.turn += turn
}

// guess tests a model that only has a robot's name against the robot's odometry, one
// stretch of motion at a time. A nil guess stands for a configured model.
type guess struct {
	verdict verdict
	start   *pairing // of the stretch; nil: the next pairing starts one
	driven  travel   // since start, by odometry
	stalled bool     // since start
	agreed  travel   // since the last disagreement
	latest  float64  // simulated time of the last odometry, s
}

// guessFor returns a robot's guess for a connection that starts at a simulated time in s.
// The verdict stands unless the simulation has restarted.
func (a *Annotator) guessFor(robot string, time float64) *guess {
	g := a.guesses[robot]
	if g == nil || time < g.latest || g.verdict == presumed {
		g = &guess{}
		a.guesses[robot] = g
	}
	g.startStretch(nil)
	return g
}

func (g *guess) trusted() bool { return g == nil || g.verdict == presumed || g.verdict == confirmed }

func (g *guess) isRefuted() bool { return g != nil && g.verdict == refuted }

// addStep takes two consecutive odometry readings.
func (g *guess) addStep(from, to sample) {
	g.latest = to.time
	g.driven.add(apart(from.pose, to.pose))
	g.stalled = g.stalled || from.stall || to.stall
}

func (g *guess) startStretch(at *pairing) {
	g.start = at
	g.driven = travel{}
	g.stalled = false
}

// addPairing updates the verdict. since is the odometry from the time of the pairing on.
func (g *guess) addPairing(now pairing, since []sample) {
	neverMoved := same(now.odometry, player.Transform{})
	switch {
	case same(now.odometry, now.truth) && !neverMoved:
		g.verdict = confirmed
	case g.start == nil:
		if g.verdict == undecided && neverMoved {
			g.verdict = presumed
		}
	default:
		if !g.judgeStretch(displacementOf(g.start.odometry, now.odometry), displacementOf(g.start.truth, now.truth)) {
			return
		}
	}
	g.startStretch(&now)
	for i := 1; i < len(since); i++ {
		g.addStep(since[i-1], since[i])
	}
}

// judgeStretch compares the two motions, and reports whether the stretch is over.
func (g *guess) judgeStretch(robot, model displacement) (over bool) {
	switch {
	case g.contradicts(robot, model):
		g.agreed = travel{}
		if g.verdict == confirmed && model.distance-robot.distance > carryDistance {
			g.verdict = carried
		} else {
			g.verdict = refuted
		}
	case g.verdict == carried && model == displacement{} && robot == displacement{}:
		g.verdict = confirmed
	case g.stalled:
	case max(min(robot.distance, model.distance), min(math.Abs(robot.yaw), math.Abs(model.yaw))) < stretchLength:
		return false
	default:
		g.agreed.add(robot.distance, math.Abs(robot.yaw))
		if g.verdict != refuted || g.agreed.distance >= recoveryDistance && g.agreed.turn >= recoveryTurn {
			g.verdict = confirmed
		}
	}
	return true
}

// contradicts reports whether odometry error cannot explain the difference between two motions.
func (g *guess) contradicts(robot, model displacement) bool {
	distanceLimit := motionSlack + odometryError*g.driven.distance
	turnLimit := motionSlack + odometryError*g.driven.turn
	if g.stalled { // the odometry counts motion that did not happen
		return model.distance-g.driven.distance > distanceLimit || math.Abs(model.yaw)-g.driven.turn > turnLimit
	}
	// Stage 4.3 mirrors sideways odometry, so the direction is compared only coarsely.
	opposite := math.Abs(robot.forward-model.forward) > g.driven.distance+distanceLimit
	turnDifference := math.Abs(math.Remainder(robot.yaw-model.yaw, 2*math.Pi))
	return opposite || math.Abs(robot.distance-model.distance) > distanceLimit || turnDifference > turnLimit
}

// displacement is a change of pose that does not depend on the frame, in m and rad.
type displacement struct{ distance, forward, yaw float64 }

func displacementOf(from, to player.Transform) displacement {
	dx := to.X - from.X
	dy := to.Y - from.Y
	return displacement{
		distance: math.Hypot(dx, dy),
		forward:  dx*math.Cos(from.Yaw) + dy*math.Sin(from.Yaw),
		yaw:      math.Remainder(to.Yaw-from.Yaw, 2*math.Pi),
	}
}
