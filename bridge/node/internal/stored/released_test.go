package stored

import (
	"maps"
	"testing"

	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/ledger"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/members"
	"callboard/bridge/robots/memory"
	"callboard/bridge/store/releasetest"
)

// TestReleasedValues checks that the releases' values are read without loss, and have the keys under which they are replaced.
func TestReleasedValues(t *testing.T) {
	stored := releasetest.Values(t, "owed", "held", "standing", "members", "records", "doubts")
	releasetest.ExpectKeys(t, stored, api.SpaceStops, ledger.StoredStop.Key)
	releasetest.ExpectKeys(t, stored, api.SpaceHolds, ledger.StoredHold.Key)
	releasetest.ExpectKeys(t, stored, api.SpaceMembers, members.Member.Key)
	releasetest.ExpectKeys(t, stored, api.SpaceRoutes, members.Route.Broker)
	for file, values := range stored {
		orders, unread := holds.ParseValues(values[api.SpaceOrders])
		if unread != nil || !maps.EqualFunc(orders.Values(), values[api.SpaceOrders], releasetest.IsSameJSON) {
			t.Errorf("%s: the orders %v were read as %v, with the error %v", file, values[api.SpaceOrders], orders.Values(), unread)
		}
		entries, unread := memory.Decode(values[api.SpaceRecords])
		records := api.Values{}
		for _, entry := range entries {
			maps.Copy(records, entry.Record().Values())
		}
		if unread != nil || !maps.EqualFunc(records, values[api.SpaceRecords], releasetest.IsSameJSON) {
			t.Errorf("%s: the records %v were read as %v, with the error %v", file, values[api.SpaceRecords], records, unread)
		}
	}
}
