package pool

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"callboard/bridge/drive/ledger"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/memory"
	"callboard/internal/deadline"
)

// debt is the part of a claim that has its values.
type debt struct {
	turn    uint64
	address string
	values  api.Spaces // immutable
}

// inheritDebts gives a new holding the stops in its claim, and those that removed servers
// owe under the names of its robots, whose address may have changed.
func (h *Holding) inheritDebts(b *Board, abandoned []string, previous *Holding) {
	h.debts = map[string]debt{h.key: {h.Turn, h.Address, b.claims[h.key].Values}}
	for _, key := range abandoned {
		if c := b.claims[key]; slices.ContainsFunc(h.Names(), c.concerns) {
			h.debts[key] = debt{c.Turn, addressOf(key), c.Values}
		}
	}
	if err := ledger.Unread(b.claims[h.key].Values); err != nil {
		h.member.log.Error("some values of a claim cannot be read; check its robots and their holds", "player", h.Address, "error", err)
	}
	if previous != nil && previous.Turn == h.Turn { // may be newer than the board
		h.debts[h.key] = previous.currentDebts()[h.key]
	}
}

// concerns reports whether a claim has a stop, a hold or a record for a robot.
func (c claim) concerns(robot string) bool {
	for key := range c.Values[api.SpaceRecords] {
		if memory.RobotOf(key) == robot {
			return true
		}
	}
	hasStop := slices.ContainsFunc(stopsIn(c.Values), func(s ledger.Stop) bool { return s.Robot == robot })
	hasHold := slices.ContainsFunc(holdsIn(c.Values), func(h ledger.StoredHold) bool { return h.Robot == robot })
	return hasStop || hasHold
}

func stopsIn(values api.Spaces) []ledger.Stop {
	stops, _ := ledger.OwedStops(values[api.SpaceStops]) // see ledger.Unread
	return stops
}

func holdsIn(values api.Spaces) []ledger.StoredHold {
	holds, _ := api.DecodeValues[ledger.StoredHold](values[api.SpaceHolds]) // see ledger.Unread
	return holds
}

// abandoned returns the keys of the claims that have stops or holds although their server was removed.
func (b *Board) abandoned() (keys []string) {
	for key, c := range b.claims {
		if len(c.Values) > 0 && b.players[key] == nil {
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
		for _, s := range stopsIn(c.Values) {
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

// OwedStops returns the stops that the holder must send, including those of earlier ones.
func (h *Holding) OwedStops() (stops []ledger.Stop) {
	for key, d := range h.currentDebts() {
		for _, s := range stopsIn(d.values) {
			if key == h.key || slices.Contains(h.Names(), s.Robot) {
				stops = append(stops, s)
			}
		}
	}
	return stops
}

// OweStops records in the claim whether stops are owed.
func (h *Holding) OweStops(ctx context.Context, stops []ledger.Stop, due bool) error {
	changes := api.Values{}
	for _, s := range stops {
		changes[s.Key()] = ""
		if due {
			changes[s.Key()] = api.EncodeValue(ledger.StoredStop{Stop: s, IsOwed: true})
		}
	}
	return h.store(ctx, api.SpaceStops, changes)
}

// store writes changes to the claim, and then deletes their keys from the claims of removed servers.
// Claims are written by revision, so either the next broker inherits the changes or store fails.
func (h *Holding) store(ctx context.Context, space api.Space, changes api.Values) error {
	ctx, cancel := context.WithTimeout(ctx, natsconn.OpenWait)
	defer cancel()
	h.writing.Lock() // robots of one server would conflict
	defer h.writing.Unlock()
	debts := h.currentDebts()
	// The own claim comes first, so that a hold is never in neither.
	err := h.changeDebt(ctx, h.key, debts[h.key], changes.Records(space))
	for key, d := range debts {
		deletions := maps.Clone(changes)
		maps.DeleteFunc(deletions, func(name, value string) bool { return value != "" || d.values[space][name] == "" })
		if err == nil && key != h.key && len(deletions) > 0 {
			err = h.changeDebt(ctx, key, d, deletions.Records(space))
		}
	}
	return err
}

// changeDebt applies records to a claim's current values.
func (h *Holding) changeDebt(ctx context.Context, key string, d debt, records []api.Record) error {
	stale, err := h.writeOwed(ctx, key, d, records)
	for stale && deadline.Pause(ctx, retryEach) {
		stale, err = h.writeOwed(ctx, key, d, records)
	}
	if err != nil {
		return fmt.Errorf("updating the pool's claim to %s: %w", d.address, err)
	}
	return nil
}

// writeOwed makes one attempt. stale means that it read an outdated claim.
func (h *Holding) writeOwed(ctx context.Context, key string, d debt, records []api.Record) (stale bool, err error) {
	bucket := h.member.bucket.Load().keys
	entry, err := bucket.Get(ctx, claimKey+key)
	if err != nil {
		return false, err
	}
	c, err := parseClaim(key, entry.Value())
	if err != nil {
		return false, err
	}
	switch {
	case key != h.key && c.Turn > d.turn: // the server was added again, and has its own holder
		d.values = nil
	case c.Turn != d.turn || key == h.key && c.Broker != h.member.config.Broker:
		return c.Turn < d.turn, errMoved
	default:
		d.values = api.Spaces{}
		maps.Copy(d.values, c.Values)
		d.values.Restore(records, api.SpaceStops, api.SpaceHolds, api.SpaceRecords)
		c.Values = d.values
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
