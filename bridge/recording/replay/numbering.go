package replay

import (
	"cmp"
	"slices"

	"callboard/internal/phrase"
	"callboard/internal/sorting"
)

// numberPorts settles the numbers and the order of the ports, within each source.
func (r *Replay) numberPorts() {
	for rest := r.ports; len(rest) > 0; {
		end := slices.IndexFunc(rest, func(p *Port) bool { return p.Source != rest[0].Source })
		if end < 0 {
			end = len(rest)
		}
		sortPorts(rest[:end])
		freeDialedPorts(rest[:end])
		rest = rest[end:]
	}
}

// sortPorts orders ports by their robots' names, with r2 before r10. Consecutive dialed ports keep
// their own order instead, so that moving them to another first port swaps no robots.
func sortPorts(ports []*Port) {
	sorting.SortStableFunc(ports, func(a, b *Port) int { return cmp.Compare(a.Recorded, b.Recorded) })
	for i, p := range ports {
		if !p.wasDialed || p.Recorded != ports[0].Recorded+uint32(i) {
			sorting.SortStableFunc(ports, func(a, b *Port) int { return phrase.Compare(a.Robots[0], b.Robots[0]) })
			return
		}
	}
}

// freeDialedPorts moves a robot that had no Player server off the port of one that had.
func freeDialedPorts(ports []*Port) {
	dialed := map[uint32]bool{}
	var highest uint32
	for _, p := range ports {
		dialed[p.Recorded] = dialed[p.Recorded] || p.wasDialed
		highest = max(highest, p.Recorded)
	}
	for _, p := range ports {
		if !p.wasDialed && dialed[p.Recorded] {
			highest++
			p.Recorded = highest
		}
	}
}
