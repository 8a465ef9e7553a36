package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/engine"
	"callboard/player/deadline"
)

const (
	// claimLease is how long after a beat no peer can consider its broker dead. Of the
	// beats that a peer counts, the first two can come at once.
	claimLease = (deadAfter - 2) * beatEach
	retryEach  = 10 * time.Millisecond
)

var errMoved = errors.New("another broker of the fleet has taken over the robot")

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
	owed    sync.Map // robot → bool
	writing sync.Mutex
	lost    atomic.Pointer[claim] // that has replaced this one
}

// Holding returns the claim under which the broker reads a robot, or nil. It exists
// from before Reader.Add until after Reader.Remove.
func (m *Member) Holding(robot string) *Holding {
	if h, ok := m.holdings.Load(robot); ok {
		return h.(*Holding)
	}
	return nil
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
	for _, s := range added {
		h := &Holding{Share: s, member: m, key: engine.Key(s.Address)}
		for _, robot := range s.Names() {
			owed := slices.Contains(m.board.claims[h.key].Owed, robot)
			if old := previous[h.key]; old != nil && old.Turn == s.Turn { // may be newer than the board
				owed = old.Owed(robot)
			}
			h.owed.Store(robot, owed)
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

// Owed reports whether a robot is owed a stop, by this broker or an earlier one.
func (h *Holding) Owed(robot string) bool {
	owed, _ := h.owed.Load(robot)
	return owed == true
}

// Owe records in the claim whether a robot is owed a stop. Claims are written by
// revision, so either the next broker inherits the record or Owe fails.
func (h *Holding) Owe(ctx context.Context, robot string, owed bool) error {
	ctx, cancel := context.WithTimeout(ctx, engine.OpenWait)
	defer cancel()
	h.writing.Lock() // robots of one server would conflict
	defer h.writing.Unlock()
	for {
		stale, err := h.writeOwed(ctx, robot, owed)
		if err == nil {
			h.owed.Store(robot, owed)
			return nil
		}
		if !stale || !deadline.Pause(ctx, retryEach) {
			return fmt.Errorf("updating the fleet's claim to %s: %w", h.Address, err)
		}
	}
}

// writeOwed makes one attempt. stale means that it read an outdated claim.
func (h *Holding) writeOwed(ctx context.Context, robot string, owed bool) (stale bool, err error) {
	keys := h.member.bucket.keys
	entry, err := keys.Get(ctx, claimKey+h.key)
	if err != nil {
		return false, err
	}
	var c claim
	if err := json.Unmarshal(entry.Value(), &c); err != nil {
		return false, err
	}
	if c.Turn != h.Turn || c.Broker != h.member.config.Broker {
		return c.Turn < h.Turn, errMoved
	}
	c.Owed = slices.DeleteFunc(c.Owed, func(name string) bool { return name == robot })
	if owed {
		c.Owed = append(c.Owed, robot)
	}
	value, _ := json.Marshal(c) // strings and numbers
	_, err = keys.Update(ctx, claimKey+h.key, value, entry.Revision())
	return engine.IsConflict(err), err
}
