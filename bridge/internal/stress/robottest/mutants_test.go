package robottest

import (
	"testing"

	"callboard/internal/testing/mutanttest"
)

// mutants switch off one promise each, by the directory of their package.
var mutants = map[string][]mutanttest.Mutant{
	"../../../../subscribe/input": {
		{Rule: "a step forward hides no backlog", In: "replies.date", From: "taken = min(taken, vouchedUntil)", To: ""},
		{Rule: "a step forward hides no delay", In: "replies.fit", From: "min(taken, afterStepForward)", To: "max(taken, afterStepForward)"},
		{Rule: "a step back hides no delay", In: "replies.fit", From: "mayHaveGoneBack && likelyAt", To: "false && mayHaveGoneBack && likelyAt"},
		{Rule: "stamps that go back have passed the step", In: "replies.fit", From: "previous.after == start.number", To: "false"},
		{Rule: "a doubt causes probes", In: "Record.WantsRoundTrip", From: "!r.stampsConfirmClock()", To: "false"},
		{Rule: "a reconnect keeps the replies", In: "Record.Clear", From: "next.replies = r.replies", To: ""},
		{Rule: "a reconnect ends no fault", In: "Record.Clear", From: "next.former = r.remember()", To: ""},
		{Rule: "a limit waits for the first reply", In: "Record.awaitsDate", From: "return !r.answered", To: "return false"},
		{Rule: "a limit waits for an own clock's second stamp", In: "Record.awaitsDate", From: "in.lagCount < 2", To: "false"},
		{Rule: "a short step back is no delay", In: "Input.noticeShortStep", From: "in.Topic ||", To: "true ||"},
		{Rule: "a silent scanner takes its clock's step", In: "Input.followSharedClock", From: "wasInterrupted && hasMissedStep", To: "false && hasMissedStep"},
		{Rule: "a fast simulator's catching up proves nothing", In: "Record.unconfirmed", From: "r.askedAt", To: "max(r.askedAt, r.repliedAt)"},
		{Rule: "a new simulator may be fast", In: "Record.mayOutrunBacklog", From: "repliesToKnow = 8", To: "repliesToKnow = 0"},
		{Rule: "a fast simulator outruns no backlog", In: "Record.mayOutrunBacklog", From: "r.isFast", To: "false"},
		{Rule: "a simulation's restart ends no delay", In: "Record.restartClock", From: "r.replies.add(now, now, r.simulatorClock(now))", To: "r.replies = nil"},
		{Rule: "only a simulator pauses", In: "Record.Expiry", From: " || r.Server == RealServer", To: ""},
		{Rule: "a pause blinds no subscriber", In: "Record.followClock", From: "r.shiftRunning(running - r.now.running)", To: "r.shiftRunning(max(0, running-r.now.running))"},
		{Rule: "a link can be slow from its start", In: "maxRoundTrip", From: "MinTimeout", To: "1000.0"},
		{Rule: "early odometry can fall silent", In: "Input.showsRhythm", From: "(hasJustBegun || in.isPosition)", To: "(false && hasJustBegun)"},
		{Rule: "a few presses are no rate", In: "Input.isSteadyBy", From: "in.Switch &&", To: "false &&"},
	},
	"../../../drive/holds": {
		{Rule: "a release ends no later hold", In: "Release.Ends", From: " && r.Seen.Has(h.Stamp)", To: ""},
		{Rule: "a lock-out needs its name or pattern", In: "Release.IsFor", From: "!h.IsLockout()", To: "true"},
		{Rule: "a label ends only its holds", In: "Release.SelectsLabel", From: `r.Label == ""`, To: "true"},
		{Rule: "an order holds a later robot", In: "Book.Apply", From: "o.holds(robot) &&", To: "false &&"},
		{Rule: "a token limits an order", In: "Scope.Has", From: `s.Allowed == ""`, To: "true"},
		{Rule: "an order ends only if no broker needs it", In: "Book.End", From: "!isNeeded", To: "(!isNeeded || len(o.Released) > 0)"},
		{Rule: "an order ends with its last robot", In: "Book.End", From: "o.Ended = true", To: ""},
	},
	"../../../../subscribe/view": {
		{Rule: "a sensor is missed after a reconnect", In: "Robot.Up", From: "r.noteMissing()", To: ""},
		{Rule: "a new world misses no sensor", In: "Robot.Sensors", From: "r.inputs.Server != input.RealServer", To: "r.inputs.Server == input.AnyServer"},
	},
	"../../../recording/query": {
		{Rule: "a stale end shortens an episode's blindness", In: "Robot.staleEnd", From: "delay-added+subtracted", To: "0*(delay-added+subtracted)"},
	},
	"../../../../subscribe": {
		{Rule: "a pause blinds no limit", In: "freshness.Policy.Need", From: "&& server != input.SimulatedServer", To: ""},
		{Rule: "clients delay no deadline", In: "core.Robot.Expire", From: "judge.Expire(r.monitor, now)", To: ""},
		{Rule: "a reloaded rule needs no new event", In: "core.Robot.SetRules", From: "r.session.PrimeEvents()", To: ""},
		{Rule: "time passes between events", In: "retester.passUntil", From: "if r.session.blind {", To: "if true {"},
		{Rule: "an event outlasts a clock reset", In: "feed.retestEvents", From: "!s.blind", To: "false"},
		{Rule: "a reload keeps the deadlines", In: "core.Robot.SetRules", From: "judge.Advance(r.monitor, r.config.Clock())", To: ""},
		{Rule: "subscribers hear of blind windows", In: "Session.Supply", From: "len(windows) > 0", To: "false"},
		{Rule: "an episode shows its blind time", In: "judge.Robot.EpisodeBlind", From: "return round(", To: "return 0 * round("},
		{Rule: "an episode is blind from a stale start", In: "judge.Robot.StartEpisode", From: "= late", To: "= 0"},
		{Rule: "subscribers hear that flickering has ended", In: "health.validities.forgetCalmScanners", From: "delete(v.samples, device)", To: ""},
		{Rule: "a press ages while the clock stands", In: "eventtime.Inputs.clockStands", From: "record.Server == input.RealServer", To: "false"},
		{Rule: "a fleet argument has its rule's timeout", In: "listing.findNeeds", From: "l.policy != nil", To: "false"},
		{Rule: "a fleet's tick shows a short press", In: "argument.readsEvents", From: "a.probe != nil", To: "false"},
		{Rule: "a fleet latch holds an absent robot", In: "Session.FollowTick", From: "f.Fleet != nil", To: "false"},
		{Rule: "a fleet's order outlasts a reconnect", In: "contribution.reset", From: "c.claim.Interrupt()", To: "c.claim.Forget()"},
		{Rule: "a fleet's order outlasts a reboot", In: "queue.streak.take", From: "s.since += s.clockStep(at, takenAt, server)", To: ""},
		{Rule: "a measure skips blind samples", In: "judge.Robot.countSample", From: "value = math.NaN()", To: ""},
	},
}

func TestMutantsFit(t *testing.T) {
	for dir, some := range mutants {
		mutanttest.Fit(t, dir, some)
	}
}

func TestMutants(t *testing.T) {
	for dir, some := range mutants {
		mutanttest.Hunt(t, dir, some,
			mutanttest.Tests{Package: "../../../drive/holds", Run: "^TestReleaseEndsNoLaterHold$"},
			mutanttest.Tests{Run: "^Test(HardSchedules|HardSeeds|Schedules)$"})
	}
}
