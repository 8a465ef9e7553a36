package simulations

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"callboard/internal/sorting"
)

// place is the world of a simulated server.
type place struct {
	world string
	rank  int   // servers that were placed earlier have a lower one
	since int64 // µs, Unix: ranks servers across brokers; 0 if it was placed before the broker had links
}

func (p place) in(world string) place {
	p.world = world
	return p
}

// places are those of the servers that a survey has reached, by address.
type places map[string]place

// senior returns the place of the group's server that was placed first.
func (p places) senior(g group) (first place, found bool) {
	first.rank = math.MaxInt
	for _, w := range g {
		if known, ok := p[w.address]; ok && known.rank < first.rank {
			first = known
			found = true
		}
	}
	return first, found
}

// worldsOf returns the different worlds of the group's servers.
func (p places) worldsOf(g group) map[string]bool {
	worlds := map[string]bool{}
	for _, w := range g {
		if known, ok := p[w.address]; ok {
			worlds[known.world] = true
		}
	}
	return worlds
}

// after returns the places that follow from a survey. Servers that it has not reached keep theirs.
func (p places) after(groups []group) places {
	groups = slices.Clone(groups)
	sorting.SortStableFunc(groups, func(a, b group) int {
		first, _ := p.senior(a)
		second, _ := p.senior(b)
		return cmp.Compare(first.rank, second.rank)
	})
	next := places{}
	maps.Copy(next, p)
	isTaken := map[string]bool{}
	for _, g := range groups {
		senior, _ := p.senior(g)
		world := senior.world
		if isTaken[world] {
			world = newName(g[0].address, isTaken)
		}
		// Simulations that restart together can have the same clock.
		staysApart := g.isDoubtful() && g.simulationDevices() >= len(p.worldsOf(g)) && world == senior.world
		for _, w := range g {
			known, wasPlaced := p[w.address]
			if !wasPlaced {
				known.rank = len(next)
			}
			if !wasPlaced || !staysApart {
				known.world = world
			}
			next[w.address] = known
			isTaken[known.world] = true
		}
	}
	return next
}

// withNewcomers returns a copy in which the servers without a place are in the world "".
func (p places) withNewcomers(servers group, now int64) places {
	next := places{}
	maps.Copy(next, p)
	for _, w := range servers {
		if _, wasPlaced := p[w.address]; !wasPlaced {
			next[w.address] = place{rank: len(next), since: now + int64(len(next))}
		}
	}
	return next
}

// newName returns an unused name such as localhost-7010.
func newName(address string, isTaken map[string]bool) string {
	name := strings.NewReplacer(":", "-", "[", "", "]", "").Replace(address)
	for isTaken[name] {
		name += "+"
	}
	return name
}

// isSplit reports whether some server has a world of its own.
func (p places) isSplit() bool {
	for _, known := range p {
		if known.world != "" {
			return true
		}
	}
	return false
}
