package fleet

import (
	"context"

	"callboard/bridge/engine"
	"callboard/bridge/internal/memo"
	"callboard/bridge/internal/owed"
)

// Records returns the claim as the store of its robots' records.
func (h *Holding) Records() memo.Store { return claimRecords{h} }

type claimRecords struct{ holding *Holding }

func (c claimRecords) Keys() []string { return c.holding.currentDebts()[c.holding.key].keys.List() }

func (c claimRecords) Write(ctx context.Context, changes map[string]bool) error {
	ctx, cancel := context.WithTimeout(ctx, engine.OpenWait)
	defer cancel()
	h := c.holding
	h.writing.Lock()
	defer h.writing.Unlock()
	return h.changeDebt(ctx, h.key, h.currentDebts()[h.key], func(owed.Keys) owed.Keys { return changes })
}
