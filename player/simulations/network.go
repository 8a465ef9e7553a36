package simulations

import (
	"context"
	"maps"
	"slices"
	"strings"

	"callboard/internal/sorting"
)

// Network reaches the other brokers.
type Network struct {
	Self string // this broker's identifier
	// Exchange sends a statement to all reachable brokers, and returns theirs by broker. isComplete reports whether all have answered.
	Exchange func(ctx context.Context, own Statement) (others map[string]Statement, isComplete bool)
}

// Join lets the atlas agree with other brokers. Call it before Run, and call Review when another broker becomes reachable.
func (a *Atlas) Join(n Network) { a.network = n }

// Answer takes the statement of another broker, and returns this one's.
func (a *Atlas) Answer(broker string, theirs Statement) Statement {
	a.mu.Lock()
	defer a.mu.Unlock()
	own := a.statement(a.places)
	if len(own.Claims) > 0 && !theirs.equal(a.heard[broker]) {
		a.Review()
	}
	a.heard[broker] = theirs
	a.pushed[broker] = theirs
	return own
}

// exchange is Network.Exchange. The next decision rests on its replies alone, so any other statement is news.
func (a *Atlas) exchange(ctx context.Context, own Statement) (others map[string]Statement, isComplete bool) {
	a.mu.Lock()
	clear(a.pushed)
	a.mu.Unlock()
	others, isComplete = a.network.Exchange(ctx, own)
	a.mu.Lock()
	defer a.mu.Unlock()
	clear(a.heard)
	maps.Copy(a.heard, others)
	for broker, theirs := range a.pushed {
		if !theirs.equal(others[broker]) { // it may be newer than the reply
			a.Review()
		}
	}
	return others, isComplete
}

// HasSimulators reports whether some server is known to be simulated, or to have been.
func (a *Atlas) HasSimulators() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.places) > 0
}

// Disconnected withdraws a server's claim, because its simulator may return with another identifier.
func (a *Atlas) Disconnected(address string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.witnesses, address)
}

// statement requires the lock.
func (a *Atlas) statement(p places) Statement {
	s := Statement{IsFixed: a.config.IsPooled}
	for _, address := range sorting.Keys(a.witnesses) {
		w := a.witnesses[address]
		if known, isPlaced := p[address]; isPlaced {
			s.Claims = append(s.Claims, Claim{Broker: a.network.Self, Address: address, ID: w.id, World: known.world, Since: known.since})
		}
	}
	for _, server := range a.config.Servers() { // also a disconnected one, which returns in the same world
		if _, isPlaced := p[server.Address]; isPlaced && (a.config.IsPaired || a.isGateway[server.Address]) {
			s.IsFixed = true
		}
	}
	return s
}

// placeInNetwork returns the places that follow from a survey and the statements of the other
// brokers, and reports whether all of those have answered.
func (a *Atlas) placeInNetwork(ctx context.Context, before places, groups []group) (next places, isSettled bool) {
	next = before.withNewcomers(slices.Concat(groups...), a.clock.Micro())
	a.mu.Lock()
	own := a.statement(next)
	a.mu.Unlock()
	if len(own.Claims) == 0 || a.network.Exchange == nil {
		return next, true
	}
	others, isComplete := a.exchange(ctx, own)
	claims := slices.Clone(own.Claims)
	isFixed := own.IsFixed
	for _, s := range others {
		claims = append(claims, s.Claims...)
		isFixed = isFixed || s.IsFixed
	}
	worlds := agree(a.network.Self, claims, isComplete)
	if isFixed {
		clear(worlds)
	}
	hasMoved := false
	for _, c := range own.Claims {
		if world := worlds[c.ID]; world != c.World {
			next[c.Address] = next[c.Address].in(world)
			hasMoved = true
		}
	}
	if hasMoved { // the others follow once they have the new statement
		a.Review()
	}
	a.warnOfDoubt(groups, claims, isFixed || !isComplete)
	return next, isComplete
}

// warnOfDoubt warns if simulations may share a world. mayNotMove says that identifiers do not separate them.
func (a *Atlas) warnOfDoubt(groups []group, claims []Claim, mayNotMove bool) {
	own := group(slices.Concat(groups...))
	unnamed := slices.DeleteFunc(slices.Clone(claims), func(c Claim) bool { return c.World != "" || c.ID != "" && !mayNotMove })
	ids := map[string]bool{}
	stageBrokers := map[string]bool{}
	for _, c := range unnamed {
		ids[c.ID] = true
		if c.ID == "" {
			stageBrokers[c.Broker] = true
		}
	}
	stages := slices.DeleteFunc(slices.Clone(groups), func(g group) bool { return g[0].id != "" })
	switch {
	case len(ids) > 1 || len(stages) > 1:
		a.warn(own, "these Player servers and others may belong to different simulations, but stay in one world because other brokers may read the same simulations")
	case len(stageBrokers) > 1 && stageBrokers[a.network.Self]:
		brokers := strings.Join(sorting.Keys(stageBrokers), " ")
		a.warn(own, "several brokers read Stage, which has no identifier, so their robots are in one world even if they belong to different simulations", "brokers", brokers)
	}
}
