package matrixtest

import (
	"os"
	"slices"
	"strings"
	"time"

	"callboard/internal/testing/rig"
)

// interruption disturbs a world. When do returns, everything that the robots need is back.
type interruption struct {
	name       string
	do         func(*world)
	topologies []topology           // nil: all
	fits       func(situation) bool // nil: all
	hidesTruth bool                 // a robot may stand until it gets the remedy that why names
	hidesPose  bool                 // likewise, if its rule reads the pose
}

var (
	pairs     = []topology{pair, witness}
	simulated = []topology{one, linked, pair, witness}
)

var interruptions = []interruption{
	{name: "reconnect", do: func(w *world) { w.disconnectRobot(w.outage, false) }},
	{name: "zeroed", do: func(w *world) { w.disconnectRobot(w.outage, true) }, fits: noticesOdometry, hidesPose: true},
	{name: "zeroed-long", do: func(w *world) { w.disconnectRobot(65, true) }, fits: readsPose, hidesTruth: true},
	{name: "reset-odometry", do: func(w *world) { w.send(w.robots[0], "reset_odometry") }, fits: survivesLostPose, hidesTruth: true},
	{name: "scanner-removed", do: removeScanner, fits: hasSpareScanner, hidesTruth: true},
	{name: "robot-stalled", do: stallRobot, topologies: simulated},
	{name: "publisher", do: cutPublisher, fits: func(s situation) bool { return s.publishes != nil && s.name != "dead" }},
	{name: "clock-back", do: stepClock(-30 * time.Second)},
	{name: "clock-forward", do: stepClock(30 * time.Second)},
	{name: "reload-rule", do: addRule},
	{name: "reload-speed", do: func(w *world) { w.reload("max_speed = 1.0", "max_speed = 0.9") }},
	{name: "rename", do: rename, topologies: simulated},
	{name: "restart", do: func(w *world) { w.restart(w.owner(), (*rig.Broker).Stop) }},
	{name: "crash", do: func(w *world) { w.restart(w.owner(), (*rig.Broker).Kill) }},
	{name: "broker-stalled", do: stallBroker, topologies: simulated},
	{name: "peer-restart", do: func(w *world) { w.restart(w.brokers[1], (*rig.Broker).Stop) }, topologies: []topology{linked}},
	{name: "peer-crash", do: func(w *world) { w.restart(w.brokers[1], (*rig.Broker).Kill) }, topologies: []topology{linked}},
	{name: "cut-link", do: cutLink, topologies: []topology{linked}},
	{name: "switch", do: switchSides, topologies: pairs},
	{name: "new-standby", do: takeOverByNewStandby, topologies: pairs},
	{name: "witness-crash", do: crashWitness, topologies: []topology{witness}},
	{name: "nats-crash", do: crashNATS, topologies: []topology{pooled}},
}

func (in interruption) appliesTo(top topology, s situation) bool {
	fitsTopology := in.topologies == nil || slices.Contains(in.topologies, top)
	return fitsTopology && (in.fits == nil || in.fits(s))
}

// noticesOdometry leaves out most rules that do not read the pose. For them, it is a reconnect.
func noticesOdometry(s situation) bool {
	return s.readsPose || s.name == "active" || s.name == "missing" || s.usesGateway
}

func readsPose(s situation) bool { return s.readsPose }

// survivesLostPose leaves out limits that have yet to begin. After reset_odometry, a robot
// starts at its origin, and only the limits that applied are promised to last.
func survivesLostPose(s situation) bool {
	return s.readsPose && slices.Contains([]string{"clear", "active", "ending", "owner"}, s.name)
}

func hasSpareScanner(s situation) bool { return s.scanners > 1 && s.name != "missing" }

func (w *world) disconnectRobot(seconds float64, zeroesOdometry bool) {
	r := w.robots[0]
	r.disconnect()
	sleep(seconds)
	if zeroesOdometry {
		r.setOdometry(0)
	}
	r.reconnect()
	r.unreachable += seconds
}

func stallRobot(w *world) {
	r := w.robots[0]
	r.cable.Stall()
	sleep(w.outage)
	r.cable.Resume()
	r.unreachable += w.outage
}

func cutPublisher(w *world) {
	w.publisher.setCut(true)
	sleep(w.outage)
	w.publisher.setCut(false)
}

func cutLink(w *world) {
	w.link.Cable.Unplug()
	sleep(w.outage)
	w.link.Cable.Plug()
}

func stepClock(step time.Duration) func(*world) {
	return func(w *world) { w.robots[0].change(func(s *state) { s.clockOffset += step }) }
}

// reload replaces strings, given as for strings.NewReplacer, in the files of all brokers.
func (w *world) reload(replacements ...string) {
	for _, b := range w.brokers {
		text, err := os.ReadFile(b.File)
		w.Must(err)
		edited := strings.NewReplacer(replacements...).Replace(string(text))
		w.Must(os.WriteFile(b.File, []byte(edited), 0o600))
		b.Reload()
	}
}

func addRule(w *world) {
	w.reload("[beacon]", "[[rule]]\nname = 'added'\nwhen = 'position.vx > 9'\nexpect = 'never'\n[beacon]")
}

// rename also reverses the alphabetical order of the robots.
func rename(w *world) {
	w.reload(`"r0"`, `"r9"`, "[robot.r0", "[robot.r9")
	w.robots[0].change(func(s *state) { s.name = "r9" })
}

// restart is a takeover in a pair, and a move in a pool.
func (w *world) restart(b *rig.Broker, end func(*rig.Broker)) {
	end(b)
	if w.pair != nil || w.topology == pooled {
		w.awaitSuccessor(b)
		sleep(w.outage)
		b.Start()
		return
	}
	endedAt := w.now()
	sleep(w.outage)
	b.Start() // waits until the goroutines of a killed process have ended
	for _, r := range w.robotsOf(b) {
		r.unreachable += w.now() - endedAt
	}
}

func (w *world) hasSuccessor(lost *rig.Broker) bool {
	if w.topology == pooled {
		return w.readsRobot(w.peerOf(lost))
	}
	return w.pair != nil && w.pair.Standing(1-slices.Index(w.brokers, lost)).Active
}

func (w *world) awaitSuccessor(lost *rig.Broker) {
	began := w.now()
	w.Until("the other broker takes over", func() bool { return w.hasSuccessor(lost) })
	for _, r := range w.robots {
		r.unreachable += w.now() - began
	}
}

// spendOutage counts the robots of a broker as unreachable, until another broker takes over.
func (w *world) spendOutage(lost *rig.Broker) {
	began := w.now()
	for w.now() < began+w.outage && !w.hasSuccessor(lost) {
		sleep(period / 2)
	}
	for _, r := range w.robotsOf(lost) {
		r.unreachable += w.now() - began
	}
	w.sleepUntil(began + w.outage)
}

func stallBroker(w *world) {
	b := w.owner()
	b.Cable.Stall()
	w.spendOutage(b)
	b.Cable.Resume()
}

func switchSides(w *world) {
	active := w.pair.AwaitSync()
	w.pair.Lose("switched", active)
	w.awaitSuccessor(w.brokers[active])
}

// takeOverByNewStandby kills the active side as soon as a restarted standby is in sync.
func takeOverByNewStandby(w *world) {
	standby := w.peerOf(w.owner())
	standby.Stop()
	standby.Start()
	w.restart(w.owner(), (*rig.Broker).Kill)
}

func crashWitness(w *world) {
	w.pair.Witness.Kill()
	sleep(w.outage)
	w.pair.Witness.Start()
}

func crashNATS(w *world) {
	w.nats[0].Kill()
	sleep(w.outage)
	w.Must(w.nats[0].Start())
}
