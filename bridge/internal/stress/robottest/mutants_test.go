package robottest

import (
	"testing"

	"callboard/internal/testing/mutanttest"
)

// mutants switch off one promise each, by the directory of their package.
var mutants = map[string][]mutanttest.Mutant{
	"../../../../subscribe/input": {
		{Rule: "a short step back is no delay", In: "Input.noticeShortStep", From: "in.Topic ||", To: "true ||"},
		{Rule: "a step forward hides no delay", In: "Record.measureAcrossSteps", From: "r.addOwnStep(in, -fall, now)", To: ""},
		{Rule: "a step forward ends no backlog", In: "Record.takeSteps", From: "|| leaptWhileLate", To: "|| leaptWhileLate && false"},
		{Rule: "a step forward is no catching up", In: "Record.followServer", From: "&& isNew && isMissed", To: "&& isNew && isMissed && false"},
		{Rule: "a late input shows one step at a time", In: "Record.followSteps", From: "shownSeconds = sum", To: "shownSeconds = sum\nshown = len(pending)"},
		{Rule: "a peer ends a delay that a step has left", In: "Record.followPeer", From: "in.usualLag = lag - peer.delay", To: ""},
		{Rule: "a first reading shares the robot's delay", In: "Record.measureAcrossSteps", From: "r.shareDelay(in)", To: ""},
		{Rule: "peers that fall behind excuse nothing", In: "Record.followPeer", From: "lag-in.usualLag-peer.delay < suspectDelay/2", To: "false"},
		{Rule: "a step back excuses no backlog in the server", In: "Record.followServer", From: "serverClock < r.serverClock ||", To: ""},
		{Rule: "skipped stamps end no backlog", In: "Record.measureAcrossSteps", From: "r.backlog += skipped", To: ""},
		{Rule: "a peer outlasts a reconnect", In: "Record.choosePeer", From: "former != nil", To: "false"},
		{Rule: "a simulator may be fast before its first reply", In: "Record.mayOutrunBacklog", From: "r.measured", To: "r.replies > 0"},
		{Rule: "a fast simulator's catching up proves nothing", In: "Record.unconfirmed", From: "r.askedAt", To: "max(r.askedAt, r.repliedAt)"},
		{Rule: "a step back is no period", In: "Record.take", From: "advances && followsStep", To: "false && followsStep"},
		{Rule: "a leap ends a delay only beside the peer", In: "Record.followPeer", From: "case (leapt ||", To: "case (false && leapt ||"},
		{Rule: "a late input passes a step only by going back", In: "Input.mayShow", From: "in.wentBack && ", To: ""},
		{Rule: "a late input passes no step that it outruns", In: "Input.mayShow", From: " && lag > in.usualLag+seconds-minStepForward", To: ""},
		{Rule: "a small step ends no excuse", In: "Record.excusedSince", From: "blur = minStepForward", To: ""},
		{Rule: "a step forward dates no reading", In: "Record.undated", From: "in.isAhead(at.running-in.stamp) ||", To: ""},
		{Rule: "a pending step dates no reading", In: "Record.undated", From: "|| len(r.pending(in)) > 0", To: ""},
		{Rule: "a repeated reading ages with the simulator", In: "Record.RoundTrip", From: "r.measureRepeats(serverClock)", To: ""},
		{Rule: "a simulator's equal stamps are equally late", In: "Record.followPeer", From: "|| r.hasSameStamp(in, peer, now)", To: ""},
		{Rule: "a late reading is stale before its period is known", In: "pace.expiry", From: "(Need{Timeout: need.Timeout}).timeout(periodForDelay)", To: "timeout"},
		{Rule: "a reconnect turns no delay into an offset", In: "Record.leftBehind", From: "!in.inherited", To: "true"},
		{Rule: "a reconnect dates no reading", In: "Record.undated", From: "in.inherited ||", To: ""},
		{Rule: "a step beside silent inputs is no lost time", In: "Record.mayMiss", From: "|| r.isOverdue(newest) && math.Abs(seconds) > maxJitter", To: ""},
		{Rule: "a new simulator may be fast", In: "Record.mayOutrunBacklog", From: "repliesToKnow = 8", To: "repliesToKnow = 0"},
		{Rule: "a topic does not settle the clocks' difference", In: "Record.compareClocks", From: "!newest.input.Sparse ||", To: "true ||"},
		{Rule: "a reset hides no delay", In: "Record.takeReset", From: "r.Server == RealServer", To: "false"},
		{Rule: "a step hides no backlog", In: "Record.delayOf", From: " + max(in.backlog, r.backlog)", To: ""},
		{Rule: "a link's recovery renews no reading", In: "Record.delayOf", From: "max(in.backlog, r.backlog)", To: "r.backlog"},
		{Rule: "a reconnect ends no fault", In: "Record.Clear", From: "next.former = r.remember()", To: ""},
		{Rule: "only a simulator pauses", In: "Record.Expiry", From: " || r.Server == RealServer", To: ""},
		{Rule: "a pause blinds no subscriber", In: "Record.RoundTrip", From: "!r.Unpaced", To: "r.Server == RealServer"},
		{Rule: "a frozen clock excuses no late scan", In: "Record.excuseLoss", From: "r.Server != RealServer", To: "true"},
		{Rule: "a delay of a step's size is no step", In: "Record.followPeer", From: "&& !mayPrecedeStep", To: "&& (true || mayPrecedeStep)"},
		{Rule: "a returning device is no leap", In: "Record.align", From: " && !r.isOnTime(in, stamp, arrival)", To: ""},
		{Rule: "a link can be slow from its start", In: "maxRoundTrip", From: "MinTimeout", To: "1000.0"},
		{Rule: "a fast simulator outruns no backlog", In: "Record.mayOutrunBacklog", From: "r.gained > MinTimeout", To: "false"},
		{Rule: "a late scanner does not slow running time", In: "Record.keepUp", From: "other.offset == 0 && other.stamps.begun && !other.Sparse {\n\t\t\tgain = min(gain, stamp-other.stamp)", To: "other.stamps.begun {\ngain = min(gain, stamp-other.stamp-other.offset)"},
		{Rule: "early odometry can fall silent", In: "Input.showsRhythm", From: "(hasJustBegun || in.isPosition)", To: "(false && hasJustBegun)"},
		{Rule: "a few presses are no rate", In: "Input.isSteadyBy", From: "in.Switch &&", To: "false &&"},
		{Rule: "a simulation's restart ends no delay", In: "Record.measureAcrossSteps", From: "in.keepDistance()", To: ""},
		{Rule: "a silent scanner does not time a restarted simulation", In: "Record.precedesRestart", From: "r.Server == SimulatedServer", To: "false"},
		{Rule: "a silence hides no step", In: "Record.mayHide", From: "return wasSilent", To: "return false && wasSilent"},
		{Rule: "a clock that froze alone has a remedy", In: "Record.RoundTrip", From: "r.compareStragglers(newest, upToDate)", To: ""},
		{Rule: "an echo excuses no real robot", In: "Record.RoundTrip", From: "|| r.repliesLackClock()", To: "|| r.repliesLackClock() && !r.Echoing"},
		{Rule: "a late scanner stays in doubt", In: "Record.showsLostTime", From: "<= r.doubtedAt", To: "<= r.doubtedAt && r.doubtsEchoes()"},
		{Rule: "an echo of a frozen scan is no pause", In: "Record.doubtsEchoes", From: "|| isFrozen", To: "|| isFrozen && false"},
		{Rule: "a step that a scanner outlasts is not its own", In: "Record.followSteps", From: "&& wasUnseen", To: "&& (true || wasUnseen)"},
		{Rule: "a scanner's clock outlasts a freeze", In: "Record.unshownLoss", From: "!in.lacksFreeze", To: "true"},
		{Rule: "a repeated scan shows no freeze", In: "Record.showsFreeze", From: "stamp == r.frozenClock ||", To: "true ||"},
		{Rule: "dropped scans show no freeze", In: "Record.showsFreeze", From: "&& breaksPace", To: "&& (true || breaksPace)"},
		{Rule: "a stall hides no other clock", In: "Record.excuseLoss", From: "r.noteMissedFreeze()", To: ""},
		{Rule: "a scanner ahead of its server has another clock", In: "Record.noteMissedFreeze", From: "if isAhead ||", To: "if false && isAhead ||"},
		{Rule: "a leap during a freeze has a remedy", In: "Input.isLateByFreeze", From: "if hasLeapt ||", To: "if false && hasLeapt ||"},
		{Rule: "an excuse does not lie ahead", In: "Record.excuseLoss", From: "max(taken, r.now.running)", To: "math.Inf(1)"},
		{Rule: "a frozen input shares no delay", In: "Record.shareDelay", From: "other.running.advanced", To: "other.running.arrived"},
		{Rule: "a step hides no frozen stamp's age", In: "Record.frozenAge", From: "r.frozenClock == 0", To: "len(r.pending(in)) == 0"},
		{Rule: "a silent input shares no delay", In: "Record.shareDelay", From: "!isOvertaken", To: "(true || isOvertaken)"},
		{Rule: "a leap in a burst may be a recovery", In: "Record.followSteps", From: " || in.inBurst", To: ""},
		{Rule: "a shared backlog shows the distance of a peer", In: "Record.followPeer", From: "if sharesBacklog &&", To: "if false && sharesBacklog &&"},
		{Rule: "a recovery at a step has a remedy", In: "Record.followSteps", From: "|| mayHaveRecovered", To: "|| false && mayHaveRecovered"},
		{Rule: "a peer's step back ends no delay", In: "Record.followPeer", From: "(in.awaitsStepBack ||", To: "(false ||"},
		{Rule: "a delay by the peer's distance has a remedy", In: "Record.followPeer", From: "|| usualLagByPeer <", To: "|| false && usualLagByPeer <"},
		{Rule: "a missed freeze ends no backlog", In: "Record.measureAcrossSteps", From: "if r.missedLoss(in)", To: "if false"},
		{Rule: "a later silence hides no step", In: "clockStep.mayFollow", From: "if s.byReply", To: "if true"},
		{Rule: "a reconnect excuses no backlog in the server", In: "Record.front", From: "case in.inherited:", To: "case false:"},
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
