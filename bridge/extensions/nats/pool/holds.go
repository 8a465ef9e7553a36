package pool

import (
	"context"
	"maps"
	"slices"

	"callboard/bridge/drive/ledger"
	"callboard/bridge/overlay/api"
)

// StoredHolds returns the holds of the server's robots, including those of earlier holders.
func (h *Holding) StoredHolds() (holds []ledger.StoredHold) {
	for key, d := range h.currentDebts() {
		for _, hold := range holdsIn(d.values) {
			if key == h.key || slices.Contains(h.Names(), hold.Robot) {
				holds = append(holds, hold)
			}
		}
	}
	return holds
}

// StoreHolds adds and removes holds in the claim.
func (h *Holding) StoreHolds(ctx context.Context, add, remove []ledger.StoredHold) error {
	return h.store(ctx, api.SpaceHolds, ledger.HoldChanges(add, remove))
}

// dropHolds returns a claim's values without its holds and records. A broker that lists the server itself
// uses its own store, so no release would clear them.
func (m *Member) dropHolds(c claim) api.Spaces {
	warned := map[ledger.Place]bool{}
	for _, h := range holdsIn(c.Values) {
		if !warned[h.Place] {
			m.log.Warn("a held robot has left the pool for this broker's configuration; check that it is still held", "robot", h.Robot, "player", h.Address)
		}
		warned[h.Place] = true
	}
	kept := maps.Clone(c.Values)
	delete(kept, api.SpaceHolds)
	delete(kept, api.SpaceRecords)
	return kept
}

// warnAbandonedHolds logs each held robot of a removed server once.
func (m *Member) warnAbandonedHolds() {
	warned := map[ledger.Place]bool{}
	for _, key := range m.board.abandoned() {
		for _, h := range holdsIn(m.board.claims[key].Values) {
			isNew := !warned[h.Place] && !m.warnedHolds[h.Place]
			warned[h.Place] = true
			if isNew {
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
