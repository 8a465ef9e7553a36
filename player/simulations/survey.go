package simulations

import (
	"context"
	"slices"
	"sync"
	"time"

	"callboard/internal/sorting"
)

const (
	surveyTime = 4 * time.Second // of a whole survey, at most
	// guessTime is the time to reach a server that has never been connected, and may be switched off.
	guessTime = time.Second
	// watchTime covers a few steps, because two clocks that are close differ only just after a step.
	watchTime = 300 * time.Millisecond
	// doubtTime replaces it while a group is doubtful. Copies that are started together can be milliseconds apart.
	doubtTime   = 1500 * time.Millisecond
	leastRounds = 3
	roundPause  = 2 * time.Millisecond
)

// group is servers that no proof separates, in the order of the configuration.
type group []*witness

// survey returns the groups of the simulated servers, and the addresses of the other servers that have answered.
func survey(ctx context.Context, servers []Server, wasConnected map[string]bool) (groups []group, others []string) {
	ctx, cancel := context.WithTimeout(ctx, surveyTime)
	defer cancel() // closes the connections
	all := make([]*witness, len(servers))
	var connecting sync.WaitGroup
	for i, server := range servers {
		patience := guessTime
		if wasConnected[server.Address] {
			patience = surveyTime / 2
		}
		connecting.Go(func() { all[i] = connect(ctx, server, patience) })
	}
	connecting.Wait()
	var simulated []*witness
	for _, w := range all {
		if w != nil && w.isSimulated {
			simulated = append(simulated, w)
		} else if w != nil {
			others = append(others, w.address)
		}
	}
	groups = groupsOf(simulated)
	began := time.Now()
	for round := 0; needsRound(groups, round, time.Since(began)); round++ {
		if !readClocks(simulated) { // a restart would look like another clock
			return nil, others
		}
		groups = groupsOf(simulated)
		time.Sleep(roundPause)
	}
	return groups, others
}

// needsRound reports whether the clocks are read again, after some rounds that have taken a time.
func needsRound(groups []group, rounds int, took time.Duration) bool {
	if took < doubtTime && slices.ContainsFunc(groups, group.isDoubtful) {
		return true
	}
	return slices.ContainsFunc(groups, group.needsClocks) && (rounds < leastRounds || took < watchTime)
}

// readClocks asks all servers at once, and reports whether all have answered.
func readClocks(all []*witness) bool {
	failures := make([]error, len(all))
	var asking sync.WaitGroup
	for i, w := range all {
		asking.Go(func() {
			var clock float64
			_, clock, failures[i] = w.askDriver()
			w.clocks = append(w.clocks, clock)
		})
	}
	asking.Wait()
	return !slices.ContainsFunc(failures, func(err error) bool { return err != nil })
}

// groupsOf joins the servers that are connected by a chain of pairs without a proof.
func groupsOf(all []*witness) (groups []group) {
	rest := slices.Clone(all)
	for len(rest) > 0 {
		members := group{rest[0]}
		rest = rest[1:]
		for i := 0; i < len(members); i++ {
			var unrelated []*witness
			for _, w := range rest {
				if w.differsFrom(members[i]) {
					unrelated = append(unrelated, w)
				} else {
					members = append(members, w)
				}
			}
			rest = unrelated
		}
		sorting.SortFunc(members, func(a, b *witness) int { return slices.Index(all, a) - slices.Index(all, b) })
		groups = append(groups, members)
	}
	return groups
}

// needsClocks reports whether the group may be several simulations.
func (g group) needsClocks() bool {
	return len(g) > 1 && slices.ContainsFunc(g, func(w *witness) bool { return w.id == "" })
}

// simulationDevices counts the servers that suggest a simulation of their own.
func (g group) simulationDevices() (count int) {
	for _, w := range g {
		if w.hasSimulationDevice {
			count++
		}
	}
	return count
}

// isDoubtful reports whether the group is likely to be several simulations.
func (g group) isDoubtful() bool { return g.needsClocks() && g.simulationDevices() > 1 }

func (g group) addresses() (all []string) {
	for _, w := range g {
		all = append(all, w.address)
	}
	return all
}
