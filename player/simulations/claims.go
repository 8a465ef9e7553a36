package simulations

import (
	"cmp"
	"slices"

	"callboard/internal/sorting"
)

// Statement is what a broker tells the others about the simulators that it reads without a configured world.
type Statement struct {
	Claims []Claim `json:"claims"`
	// IsFixed says that the broker may read any simulation, and cannot move it to another world.
	IsFixed bool `json:"fixed,omitempty"`
}

// Claim is the world of one connected, simulated server.
type Claim struct {
	Broker  string `json:"broker"`
	Address string `json:"address"`
	ID      string `json:"id,omitempty"` // of its simulation; "" for real Stage
	World   string `json:"world,omitempty"`
	Since   int64  `json:"since"` // µs, Unix: when the broker first placed it
}

func (s Statement) equal(other Statement) bool {
	return s.IsFixed == other.IsFixed && slices.Equal(s.Claims, other.Claims)
}

// bySeniority puts real Stage first, because nothing shows which of its ports would have to move together.
func bySeniority(a, b Claim) int {
	if isStage := a.ID == ""; isStage != (b.ID == "") {
		return cmp.Compare(a.ID, b.ID)
	}
	return cmp.Or(cmp.Compare(a.Since, b.Since), cmp.Compare(a.Broker, b.Broker), cmp.Compare(a.Address, b.Address))
}

// agree returns the worlds of a broker's simulations, by identifier. Only the broker with the
// senior claim to a simulation moves it, and the others follow, so brokers that have heard different
// claims do not split it. Unless all have been heard, a broker only follows.
func agree(broker string, claims []Claim, hasHeardAll bool) map[string]string {
	isClaimed := map[string]bool{}
	for _, c := range claims {
		isClaimed[c.World] = true
	}
	worlds := map[string]string{}
	hasSenior := map[string]bool{} // by world
	for _, c := range sorting.SortedFunc(slices.Values(claims), bySeniority) {
		if _, isDecided := worlds[c.ID]; isDecided {
			continue
		}
		if c.ID == "" {
			c.World = ""
		} else if c.Broker == broker && hasHeardAll && hasSenior[c.World] {
			c.World = newName(c.Address, isClaimed)
		}
		worlds[c.ID] = c.World
		isClaimed[c.World] = true
		hasSenior[c.World] = true
	}
	return worlds
}
