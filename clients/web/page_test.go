package web_test

import (
	"context"
	"fmt"
	"testing"

	"callboard/subscribe/protocol"
)

// three are the robots of most tests: r2 has no scanner.
func three() []robot {
	return []robot{
		{name: "r0", x: -3, y: 1, yaw: 0.3, scanner: true, state: protocol.RobotUp},
		{name: "r1", x: 3, y: 2, yaw: 2, scanner: true, state: protocol.RobotUp},
		{name: "r2", x: 0, y: -2, yaw: -1, state: protocol.RobotUp},
	}
}

// attached waits until the page's own subscriptions are in force.
func (b *broker) attached() {
	b.t.Helper()
	b.wait("the page's own subscriptions", func() bool {
		s := b.viewer()
		return b.one().conn != nil && s.conn != nil && s.subs["page.position"].Condition != "" && s.subs["page.laser"].Condition != "" && s.subs["page.sonar"].Condition != ""
	})
}

// subscribe writes a condition and waits until it is the n-th in force, and the box empty again.
func (p *page) subscribe(b *broker, condition string, n int) {
	p.t.Helper()
	p.condition(condition)
	b.subscribed(n)
	p.until(`document.querySelector("#condition").value === ""`)
}

// subscribed waits until so many subscriptions of the user are in force.
func (b *broker) subscribed(n int) {
	b.t.Helper()
	b.wait(fmt.Sprintf("%d subscriptions", n), func() bool { return len(b.one().subs) == n })
}

// browsers is how many cases of TestPage run at once. A case has a browser to itself, because
// only one tab of a browser has the focus.
const browsers = 3

// TestPage runs the page in Chromium against a scripted broker.
func TestPage(t *testing.T) {
	idle := make(chan context.Context, browsers)
	for range browsers {
		idle <- browser(t)
	}
	for name, test := range map[string]func(*testing.T, context.Context){
		"robots appear and move":         testRobots,
		"an error at its column":         testConditionError,
		"notifications come":             testNotifications,
		"several subscriptions":          testSeveral,
		"plot":                           testPlot,
		"plot export":                    testPlotExport,
		"plot model":                     testPlotModel,
		"a program roams":                testRoam,
		"a plain network":                testPlainNetwork,
		"names avoid brokers":            testNamesAvoidBrokers,
		"who is behind":                  testWhoIsBehind,
		"brokers on robots":              testField,
		"resume after a lost connection": testResume,
		"resume after a reload":          testReload,
		"the client's lock":              testClientLock,
		"an old broker":                  testOldBroker,
		"a silent broker":                testSilent,
		"another takes over":             testTakenOver,
		"gaps and states":                testGapsAndStates,
		"driving":                        testDrive,
		"hold while loading":             testHoldWhileLoading,
		"a robot's panel":                testPanel,
		"completion":                     testCompletion,
		"a draft":                        testDraft,
		"blind":                          testBlind,
		"warnings":                       testWarnings,
		"proximity":                      testProximity,
		"published readings":             testPublished,
		"a draft looks back":             testLookBack,
		"the time line":                  testTimeLine,
		"reading time":                   testReadingTime,
		"a replay's clock":               testReplayClock,
		"robots' clocks":                 testClocks,
		"current state":                  testCurrentState,
		"zones":                          testZones,
		"what the brokers do":            testFleet,
		"a pair of brokers":              testPair,
		"an address":                     testAddress,
		"search":                         testSearch,
		"keys":                           testKeys,
		"stick and motors":               testCommands,
		"a bounded list":                 testBounded,
		"on a phone":                     testPhone,
		"sensors where they sit":         testSensors,
		"a flood":                        testFlood,
		"the driver":                     testDriver,
		"rules and clips":                testRules,
		"hold and release":               testHold,
		"other holds":                    testOtherHolds,
		"standing holds":                 testStandingHolds,
		"hold problems":                  testHoldProblems,
		"marks":                          testMarks,
		"a simulation":                   testSimulation,
		"a reset":                        testReset,
		"reset problems":                 testResetProblems,
		"several worlds":                 testWorlds,
		"all worlds":                     testOverview,
		"matching robots":                testMatching,
		"the demo":                       testDemo,
		"a crowd":                        testCrowd,
		"a small map":                    testSmallMap,
		"a map of its own":               testViewer,
		"a real broker killed":           testRealBroker,
		"behind nginx":                   testNginx,
		"at another broker":              testLeave,
		"a replay in its world":          testReplay,
		"a replay is controlled":         testReplayBar,
		"a paused moment matches":        testPausedMatches,
		"a recording's moments":          testMoments,
		"a recorded match":               testRecordedMatch,
		"the highest speed":              testHighestSpeed,
		"blind in a pause":               testBlindInAPause,
		"earlier changes":                testEarlierChanges,
		"each scanner is shown":          testEachScannerIsShown,
		"a failure explains itself":      testFailure,
		"ROS topics":                     testTopics,
		"why":                            testWhy,
		"why follows driving":            testWhyFollowsDriving,
		"why fails":                      testWhyFails,
		"shared plots":                   testSharedPlot,
		"a bag's topics":                 testTopicList,
		"goals":                          testGoals,
		"screen readers and contrast":    testAccessible,
		"pictures":                       testPictures,
		"pictures of roaming":            testRoamPicture,
		"modules":                        testModules,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			chromium := <-idle
			t.Cleanup(func() { idle <- chromium }) // runs last, after the test has left its page
			test(t, chromium)
		})
	}
}
