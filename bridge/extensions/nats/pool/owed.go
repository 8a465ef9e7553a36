package pool

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"callboard/bridge/drive/stopkeys"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/robots/memory"
	"callboard/internal/deadline"
)

// debt is the part of a claim that records owed stops and holds.
type debt struct {
	turn    uint64
	address string
	keys    stopkeys.Keys
}

// inheritDebts gives a new holding the stops in its claim, and those that removed servers
// owe under the names of its robots, whose address may have changed.
func (h *Holding) inheritDebts(b *Board, abandoned []string, previous *Holding) {
	h.debts = map[string]debt{h.key: {h.Turn, h.Address, stopkeys.NewKeys(b.claims[h.key].Owed)}}
	for _, key := range abandoned {
		if c := b.claims[key]; slices.ContainsFunc(h.Names(), c.concerns) {
			h.debts[key] = debt{c.Turn, addressOf(key), stopkeys.NewKeys(c.Owed)}
		}
	}
	if previous != nil && previous.Turn == h.Turn { // may be newer than the board
		h.debts[h.key] = previous.currentDebts()[h.key]
	}
}

// concerns reports whether a claim has a stop, a hold or a record for a robot.
func (c claim) concerns(robot string) bool {
	return slices.ContainsFunc(c.Owed, func(key string) bool {
		hold, isHold := stopkeys.ParseHold(key)
		return key == robot || isHold && hold.Robot == robot || memory.RobotOf(key) == robot
	})
}

// abandoned returns the keys of the claims that have stops or holds although their server was removed.
func (b *Board) abandoned() (keys []string) {
	for key, c := range b.claims {
		if len(c.Owed) > 0 && b.players[key] == nil {
			keys = append(keys, key)
		}
	}
	return keys
}

// addressOf is the inverse of natsconn.Key. It returns a malformed key as it is.
func addressOf(key string) string {
	address, err := url.PathUnescape(strings.ReplaceAll(key, "=", "%"))
	if err != nil {
		return key
	}
	return address
}

// warnAbandoned logs the stops that nobody will send. A live owner of a removed server
// sends them or warns by itself, unless it has restarted since.
func (m *Member) warnAbandoned(brokers []string) {
	starting := m.warned == nil
	if starting {
		m.warned = map[string]uint64{}
	}
	for _, key := range m.board.abandoned() {
		c := m.board.claims[key]
		if m.warned[key] == c.Turn || !starting && slices.Contains(brokers, c.Broker) {
			continue
		}
		m.warned[key] = c.Turn
		for _, s := range stopkeys.NewKeys(c.Owed).Stops(addressOf(key)) {
			m.log.Warn("a stop is owed to a Player server that was removed from the pool; check that its robot is not moving, or add it again to stop it",
				"robot", s.Robot, "player", s.Address)
		}
	}
}

func (h *Holding) currentDebts() map[string]debt {
	h.mu.Lock()
	defer h.mu.Unlock()
	return maps.Clone(h.debts)
}

// Owed reports whether a robot is owed a stop, by this broker or an earlier one.
func (h *Holding) Owed(robot string) bool {
	return slices.ContainsFunc(h.OwedStops(), func(s stopkeys.Stop) bool { return s.Robot == robot })
}

// OwedStops returns the stops that the holder must send, including those of earlier ones.
func (h *Holding) OwedStops() (stops []stopkeys.Stop) {
	for key, d := range h.currentDebts() {
		for _, s := range d.keys.Stops(d.address) {
			if key == h.key || slices.Contains(h.Names(), s.Robot) {
				stops = append(stops, s)
			}
		}
	}
	return stops
}

// OweStops records in the claim whether stops are owed. Claims are written by
// revision, so either the next broker inherits the record or OweStops fails.
func (h *Holding) OweStops(ctx context.Context, stops []stopkeys.Stop, due bool) error {
	ctx, cancel := context.WithTimeout(ctx, natsconn.OpenWait)
	defer cancel()
	h.writing.Lock() // robots of one server would conflict
	defer h.writing.Unlock()
	for key, d := range h.currentDebts() {
		if key != h.key && (due || len(d.keys.List()) == 0) {
			continue
		}
		if err := h.changeDebt(ctx, key, d, func(k stopkeys.Keys) stopkeys.Keys { return k.Changes(stops, due) }); err != nil {
			return err
		}
	}
	return nil
}

// changeDebt writes the changes that change returns for a claim's current keys.
func (h *Holding) changeDebt(ctx context.Context, key string, d debt, change func(stopkeys.Keys) stopkeys.Keys) error {
	stale, err := h.writeOwed(ctx, key, d, change)
	for stale && deadline.Pause(ctx, retryEach) {
		stale, err = h.writeOwed(ctx, key, d, change)
	}
	if err != nil {
		return fmt.Errorf("updating the pool's claim to %s: %w", d.address, err)
	}
	return nil
}

// writeOwed makes one attempt. stale means that it read an outdated claim.
func (h *Holding) writeOwed(ctx context.Context, key string, d debt, change func(stopkeys.Keys) stopkeys.Keys) (stale bool, err error) {
	bucket := h.member.bucket.Load().keys
	entry, err := bucket.Get(ctx, claimKey+key)
	if err != nil {
		return false, err
	}
	var c claim
	if err := json.Unmarshal(entry.Value(), &c); err != nil {
		return false, err
	}
	switch {
	case key != h.key && c.Turn > d.turn: // the server was added again, and has its own holder
		d.keys = nil
	case c.Turn != d.turn || key == h.key && c.Broker != h.member.config.Broker:
		return c.Turn < d.turn, errMoved
	default:
		d.keys = stopkeys.NewKeys(c.Owed)
		maps.Copy(d.keys, change(d.keys))
		c.Owed = d.keys.List()
		value, _ := json.Marshal(c) // strings and numbers
		if _, err := bucket.Update(ctx, claimKey+key, value, entry.Revision()); err != nil {
			return natsconn.IsConflict(err), err
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.debts[key] = d
	return false, nil
}
