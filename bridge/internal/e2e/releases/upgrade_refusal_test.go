//go:build linux

package releases

import (
	"testing"

	"callboard/bridge/link/frame"
)

// manualPage is what a refusal names for the remedy, in either release's words.
const manualPage = "docs/6-brokers/upgrading.md"

// Neighbours of different releases share no robot, whichever of them dials.
func TestUpgradeRefusesNeighbour(t *testing.T) {
	for old, name := range []string{"the release dials", "the release listens"} {
		t.Run(name, func(t *testing.T) {
			n := newInstallation(t, "network")
			n.serve(n.previous, n.brokers[old])
			n.serve(n.current, n.brokers[1-old])
			for _, broker := range n.brokers {
				n.awaitLog(broker, "protocol version", manualPage)
			}
			n.address = n.brokers[0].address
			n.awaitRobots()
			if count := n.rig.RobotsUp("http://" + n.brokers[1].address); count != 0 {
				t.Errorf("the neighbour has %d robots; expected none", count)
			}
		})
	}
}

// A side that is upgraded alone does not join the active side, which keeps its hold.
func TestUpgradeRefusesOtherSide(t *testing.T) {
	n := newInstallation(t, "pair")
	n.startAll(n.previous)
	n.awaitRobots()
	n.holdMovingBase()
	active, standby := n.activeAndOther()
	n.terminate(standby)
	n.serve(n.current, standby)
	n.awaitLog(active, "upgrade the broker with the lower version", manualPage)
	n.awaitLog(standby, frame.Remedy)
	if !n.isReady(active) || n.isReady(standby) {
		t.Error("expected that only the release's side is active")
	}
	n.wantBaseHeld()
	n.releaseBase()
}

// A spare of the last release does not take over an upgraded stream.
func TestUpgradeRefusesSpare(t *testing.T) {
	n := newInstallation(t, "stream")
	n.startAll(n.previous)
	n.awaitRobots()
	active, spare := n.activeAndOther()
	n.stopAll()
	n.serve(n.current, active)
	n.awaitRobots()
	n.terminate(active)
	n.serve(n.previous, spare)
	n.awaitLog(spare, "its format is version", "or a newer one")
	if n.isReady(spare) {
		t.Error("the release's spare has taken over")
	}
}

// A broker that joins a pool of the other release gets none of its robots.
func TestUpgradeRefusesPoolMember(t *testing.T) {
	for _, joiner := range []string{"previous", "current"} {
		t.Run(joiner+" joins", func(t *testing.T) {
			n := newInstallation(t, "pool")
			previous := n.brokers[0]
			current := n.brokers[1]
			startOwner := func() { n.serve(n.previous, previous) }
			startJoiner := func() { n.serve(n.current, current) }
			n.address = previous.address
			other := current
			if joiner == "previous" {
				startOwner, startJoiner = startJoiner, startOwner
				n.address = current.address
				other = previous
			}
			startOwner()
			n.awaitRobots()
			n.holdMovingBase()
			startJoiner()
			n.awaitLog(previous, "level=ERROR", "gives it no Player servers; upgrade") // its words for any other version
			n.awaitLog(current, "level=ERROR", "pool", frame.Remedy)
			n.awaitRobots()
			if count := n.rig.RobotsUp("http://" + other.address); count != 0 {
				t.Errorf("the joining broker has %d robots; expected none", count)
			}
			n.wantBaseHeld()
			n.releaseBase()
		})
	}
}

// activeAndOther returns the broker that hello dials, and its standby or spare.
func (n *installation) activeAndOther() (active, other *member) {
	if n.brokers[0].address == n.address {
		return n.brokers[0], n.brokers[1]
	}
	return n.brokers[1], n.brokers[0]
}
