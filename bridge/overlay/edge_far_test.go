package overlay

import (
	"slices"
	"testing"

	"callboard/bridge/overlay/api"
)

// TestRenewalIsStored: the epoch under which an edge renews a key is in its store. An edge
// that begins again renews under the stored one, which others must not take for stale.
func TestRenewalIsStored(t *testing.T) {
	m := newMesh(t, 2, api.ModeOne)
	m.populate(2, 1, 2)
	b := m.brokers["b00"]
	s := b.edge.order[0]
	before := s.epoch
	b.Step(m.now, &api.FrameReceived{Neighbour: "b01", Session: 1, Messages: []api.Message{&api.BrokenMessage{Key: s.follower("b01").key}}})
	stored := slices.ContainsFunc(b.Records(), func(r api.Record) bool {
		session, is := r.(*api.SessionRecord)
		return is && session.Epoch == s.epoch
	})
	if s.epoch == before || !stored {
		t.Errorf("it renews under %v after %v, stored: %v; expected a newer epoch, stored", s.epoch, before, stored)
	}
}
