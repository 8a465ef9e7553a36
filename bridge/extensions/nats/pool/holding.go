package pool

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"callboard/bridge/extensions/nats/natsconn"
	"callboard/internal/concurrent"
	"callboard/internal/deadline"
)

const (
	// claimLease is how long after a beat no peer can consider its broker dead. Of the
	// beats that a peer counts, the first two can come at once.
	claimLease = (deadAfter - 2) * beatEach
	retryEach  = 10 * time.Millisecond
)

var errMoved = errors.New("another broker of the pool has taken over the robot")

// sentBeat is a beat that the bucket has stored.
type sentBeat struct {
	revision uint64
	sent     time.Time
}

// Holding is a broker's claim to one Player server. It is safe for concurrent use.
type Holding struct {
	Share
	member  *Member
	key     string
	writing sync.Mutex
	lost    concurrent.Pointer[claim] // that has replaced this one

	mu    sync.Mutex
	debts map[string]debt // by the key of their claim
}

// Holding returns the claim under which the broker reads a robot, or nil. It exists
// from before Reader.Add until after Reader.Remove.
func (m *Member) Holding(robot string) *Holding {
	if h, ok := m.holdings.Load(robot); ok {
		return h.(*Holding)
	}
	return nil
}

// Holdings returns all claims under which the broker reads robots.
func (m *Member) Holdings() (all []*Holding) {
	seen := map[*Holding]bool{}
	for _, value := range m.holdings.Range {
		if h := value.(*Holding); !seen[h] {
			all, seen[h] = append(all, h), true
		}
	}
	return all
}

// updateHoldings makes the holdings match m.reads.
func (m *Member) updateHoldings(removed []string, added []Share) {
	previous := map[string]*Holding{}
	for robot, value := range m.holdings.Range {
		if h := value.(*Holding); slices.Contains(removed, h.Address) {
			previous[h.key] = h
			m.holdings.Delete(robot)
		}
	}
	abandoned := m.board.abandoned()
	for _, s := range added {
		h := &Holding{Share: s, member: m, key: natsconn.Key(s.Address)}
		h.inheritDebts(m.board, abandoned, previous[h.key])
		for _, robot := range s.Names() {
			m.holdings.LoadOrStore(robot, h)
		}
	}
}

// checkHoldings marks the holdings that other brokers have taken. If the board includes
// the beat, that extends the lease of the rest.
func (m *Member) checkHoldings(last *sentBeat) {
	if m.checked != m.board.edited {
		m.checked = m.board.edited
		for _, value := range m.holdings.Range {
			h := value.(*Holding)
			if c := m.board.claims[h.key]; c.Turn > h.Turn {
				h.lost.Store(&c)
			}
		}
	}
	if last != nil && last.revision <= m.board.revision {
		m.confirmed.Store(last)
	}
}

// Confirm returns nil once no other broker can have taken the claim.
func (h *Holding) Confirm(ctx context.Context) error {
	for {
		last := h.member.confirmed.Load()
		switch {
		case h.lost.Load() != nil:
			return errMoved
		case last != nil && time.Since(last.sent) < claimLease:
			return nil
		case !deadline.Pause(ctx, retryEach):
			return ctx.Err()
		}
	}
}

// Deposed reports whether another broker has taken the claim with its owed stops. A
// broker that lists the server in its own configuration does not inherit them.
func (h *Holding) Deposed() bool {
	c := h.lost.Load()
	return c != nil && !c.Configured
}
