package hosting

import (
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/published"
	"callboard/bridge/store/releasetest"
)

// TestReleasedValues checks that the releases' values are read without loss, and have the keys under which they are replaced.
func TestReleasedValues(t *testing.T) {
	stored := releasetest.Values(t, "events")
	releasetest.ExpectKeys(t, stored, api.SpacePublished, func(r storedRobot) string { return r.Robot })
	releasetest.ExpectKeys(t, stored, api.SpacePublishers, func(p storedPublisher) string { return publisherKey(p.Robot, p.Device, p.Session) })
	releasetest.ExpectKeys(t, stored, api.SpaceEvents, func(e storedEvent) string { return e.Event.key(e.Robot) })
	releasetest.ExpectKeys(t, stored, api.SpaceReceipts, (*published.Receipt).Key)
	releasetest.ExpectKeys(t, stored, api.SpaceMisses, miss.key)
	releasetest.ExpectKeys[handover](t, stored, api.SpaceHandovers, nil)
}
