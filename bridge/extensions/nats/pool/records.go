package pool

import (
	"context"
	"maps"
	"slices"

	"callboard/bridge/drive/stopkeys"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/robots/memory"
)

// Records returns the claim as the store of its robots' records.
func (h *Holding) Records() memory.Store { return claimRecords{h} }

type claimRecords struct{ holding *Holding }

// Keys includes the records that removed servers have under the names of the claim's robots.
func (c claimRecords) Keys() (all []string) {
	h := c.holding
	for claim, d := range h.currentDebts() {
		for _, key := range d.keys.List() {
			if claim == h.key || slices.Contains(h.Names(), memory.RobotOf(key)) {
				all = append(all, key)
			}
		}
	}
	return all
}

func (c claimRecords) Write(ctx context.Context, changes map[string]bool) error {
	ctx, cancel := context.WithTimeout(ctx, natsconn.OpenWait)
	defer cancel()
	h := c.holding
	h.writing.Lock()
	defer h.writing.Unlock()
	debts := h.currentDebts()
	err := h.changeDebt(ctx, h.key, debts[h.key], func(stopkeys.Keys) stopkeys.Keys { return changes })
	for claim, d := range debts {
		removals := maps.Clone(changes)
		maps.DeleteFunc(removals, func(key string, isAdded bool) bool { return isAdded || !d.keys[key] })
		if err == nil && claim != h.key && len(removals) > 0 {
			err = h.changeDebt(ctx, claim, d, func(stopkeys.Keys) stopkeys.Keys { return removals })
		}
	}
	return err
}
