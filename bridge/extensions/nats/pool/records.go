package pool

import (
	"context"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/memory"
)

// Records returns the claim as the store of its robots' records.
func (h *Holding) Records() memory.Store { return claimRecords{h} }

type claimRecords struct{ holding *Holding }

// Values includes the records that removed servers have under the names of the claim's robots.
func (c claimRecords) Values() api.Values {
	h := c.holding
	all := api.Values{}
	for claim, d := range h.currentDebts() {
		for key, value := range d.values[api.SpaceRecords] {
			if claim == h.key || slices.Contains(h.Names(), memory.RobotOf(key)) {
				all[key] = value
			}
		}
	}
	return all
}

func (c claimRecords) Write(ctx context.Context, changes api.Values) error {
	return c.holding.store(ctx, api.SpaceRecords, changes)
}
