package redial

import (
	"cmp"
	"math/bits"
	"slices"
	"time"
)

// lostTogether is the time within which the ports of one process go away.
const lostTogether = time.Second

// chooseProbes returns the absent servers to dial in a round.
//
// Consecutive ports that went away together probably belong to one process, so the first
// stands for the rest. The first ports of lost processes, those of processes never seen,
// and all other ports share the probes equally.
func chooseProbes(absent []*Server) []*Server {
	slices.SortFunc(absent, func(a, b *Server) int {
		return cmp.Or(cmp.Compare(a.host, b.host), cmp.Compare(a.port, b.port))
	})
	var lost, unseen, others []*Server
	for i, server := range absent {
		switch {
		case i > 0 && server.follows(absent[i-1]):
			others = append(others, server)
		case server.lostAt.IsZero():
			unseen = append(unseen, server)
		default:
			lost = append(lost, server)
		}
	}
	classes := [][]*Server{lost, unseen, others}
	slices.SortFunc(classes, func(a, b []*Server) int { return cmp.Compare(len(a), len(b)) })
	var chosen []*Server
	for i, class := range classes { // a small class leaves its share to the larger ones
		share := (probesPerRound - len(chosen)) / (len(classes) - i)
		slices.SortFunc(class, compareTurns)
		chosen = append(chosen, class[:min(share, len(class))]...)
	}
	return chosen
}

func (server *Server) follows(previous *Server) bool {
	adjacent := server.host == previous.host && server.port == previous.port+1
	return adjacent && server.lostAt.Sub(previous.lostAt).Abs() < lostTogether
}

// compareTurns puts the longest wait first. Reversing the bits spreads a round evenly over
// a range of ports, so it soon hits any block of them that has returned.
func compareTurns(a, b *Server) int {
	return cmp.Or(cmp.Compare(a.probedInRound, b.probedInRound), cmp.Compare(bits.Reverse16(a.port), bits.Reverse16(b.port)))
}
