package robottest

import (
	"testing"

	"callboard/bridge/mutanttest"
)

// mutants switch off one promise each, by the directory of their package.
var mutants = map[string][]mutanttest.Mutant{
	"../../../player/input": {
		{Rule: "a short step back is no delay", In: "Record.noticeShortStep", From: "!continues || in.Topic", To: "!continues || true"},
		{Rule: "a step forward hides no delay", In: "Record.measureAcrossSteps", From: "r.stepped -= fall", To: ""},
		{Rule: "a reset hides no delay", In: "Record.takeReset", From: "r.Server == RealServer", To: "false"},
		{Rule: "a step hides no backlog", In: "Record.delayOf", From: "max(in.delay, r.backlog)", To: "in.delay"},
		{Rule: "a reconnect ends no fault", In: "Record.Clear", From: "next.former = r.remember()", To: ""},
		{Rule: "only a simulator pauses", In: "Record.Expiry", From: " || r.Server == RealServer", To: ""},
	},
	"../../../subscribe/view": {
		{Rule: "a sensor is missed after a reconnect", In: "Robot.Up", From: "r.noteMissing()", To: ""},
		{Rule: "a new world misses no sensor", In: "Robot.noteMissing", From: "r.inputs.Server != input.RealServer", To: "r.inputs.Server == input.AnyServer"},
	},
	"../../../subscribe": {
		{Rule: "a pause blinds no limit", In: "judge.Monitor.need", From: "need.RealTime = false", To: ""},
		{Rule: "clients delay no deadline", In: "core.Robot.Expire", From: "judge.Expire(r.monitor, now)", To: ""},
		{Rule: "a reloaded rule needs no new event", In: "core.Robot.SetRules", From: "r.session.PrimeEvents()", To: ""},
		{Rule: "time passes between events", In: "retester.passUntil", From: "if r.session.blind {", To: "if true {"},
		{Rule: "an event outlasts a clock reset", In: "feed.retestEvents", From: "!s.blind", To: "false"},
		{Rule: "a measure skips blind samples", In: "judge.meter.sample", From: "!ok || isBlind", To: "!ok"},
	},
}

func TestMutantsFit(t *testing.T) {
	for dir, some := range mutants {
		mutanttest.Fit(t, dir, some)
	}
}

func TestMutants(t *testing.T) {
	for dir, some := range mutants {
		mutanttest.Hunt(t, dir, some, mutanttest.Tests{Run: "^TestSchedules$"})
	}
}
