package standbytest

import (
	"testing"

	"callboard/bridge/overlay/overlaytest"
)

// TestHardSeeds runs schedules that have found faults. These seeds need schedules without holds.
func TestHardSeeds(t *testing.T) {
	for _, c := range []struct {
		name string
		kind int
		seed uint64
	}{
		{"a power cut loses the hello that ended a forked sequence", 3, 1894329981669},
		{"the active loses power right after a join", 2, 770000001371},
		{"the active loses power at the moment of a join", 2, 770000014890},
		{"an order arrives while the standby is stalled", 5, 1894329982665},
	} {
		t.Run(c.name, func(t *testing.T) {
			k := kinds[c.kind]
			if _, err := Run(overlaytest.Seed(c.seed), Config{Faults: k.faults, Witness: k.witness}); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// The witness votes for one side and is replaced. Its successor must not vote for the other.
func TestReplacedWitnessWithAVoteInFlight(t *testing.T) {
	if _, err := Run(overlaytest.Seed(263619162059), Config{Faults: Many, Witness: true, Holds: true}); err != nil {
		t.Fatal(err)
	}
}

// A client of the side that lost a fork says hello, and the active dies before that is stored.
func TestTakeoverLosesTheHelloAfterAFork(t *testing.T) {
	if _, err := Run(overlaytest.Seed(754431775055521), Config{Faults: Many, Holds: true}); err != nil {
		t.Fatal(err)
	}
}
