package pool

import (
	"context"
	"maps"
	"slices"

	"callboard/bridge/drive/stopkeys"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/robots/memory"
)

// StoredHolds returns the holds of the server's robots, including those of earlier holders.
func (h *Holding) StoredHolds() (holds []stopkeys.Hold) {
	for key, d := range h.currentDebts() {
		for _, hold := range d.keys.Holds() {
			if key == h.key || slices.Contains(h.Names(), hold.Robot) {
				holds = append(holds, hold)
			}
		}
	}
	return holds
}

// StoreHolds adds and removes holds in the claim. Either the next broker inherits the
// change or StoreHolds fails.
func (h *Holding) StoreHolds(ctx context.Context, add, remove []stopkeys.Hold) error {
	ctx, cancel := context.WithTimeout(ctx, natsconn.OpenWait)
	defer cancel()
	h.writing.Lock()
	defer h.writing.Unlock()
	debts := h.currentDebts()
	// The own claim comes first, so that a hold is never in neither.
	err := h.changeDebt(ctx, h.key, debts[h.key], func(stopkeys.Keys) stopkeys.Keys { return stopkeys.HoldChanges(add, remove) })
	for key, d := range debts {
		if err == nil && key != h.key && len(d.keys.Holds()) > 0 {
			err = h.changeDebt(ctx, key, d, func(stopkeys.Keys) stopkeys.Keys { return stopkeys.HoldChanges(nil, remove) })
		}
	}
	return err
}

// dropHolds returns a claim's keys without its holds and records. A broker that lists the server itself
// uses its own store, so no release would clear them.
func (m *Member) dropHolds(c claim) []string {
	keys := stopkeys.NewKeys(c.Owed)
	holds := keys.Holds()
	for _, h := range holds {
		if h.Detail != "" {
			continue
		}
		m.log.Warn("a held robot has left the pool for this broker's configuration; check that it is still held", "robot", h.Robot, "player", h.Address)
	}
	maps.Copy(keys, stopkeys.HoldChanges(nil, holds))
	return slices.DeleteFunc(keys.List(), memory.IsKey)
}

// warnAbandonedHolds logs each hold of a removed server once.
func (m *Member) warnAbandonedHolds() {
	warned := map[stopkeys.Hold]bool{}
	for _, key := range m.board.abandoned() {
		for _, h := range stopkeys.NewKeys(m.board.claims[key].Owed).Holds() {
			warned[h] = true
			if h.Detail == "" && !m.warnedHolds[h] {
				m.log.Warn("a hold is stored for a Player server that was removed from the pool; it applies again when the robot is added", "robot", h.Robot, "player", h.Address)
			}
		}
	}
	m.warnedHolds = warned
}

// Robots returns the names of all robots of the fleet. The caller must not modify them.
func (m *Member) Robots() []string {
	names, _ := m.robots.Load().([]string)
	return names
}

func (b *Board) robotNames() (names []string) {
	for _, p := range b.players {
		names = append(names, p.names...)
	}
	return names
}
