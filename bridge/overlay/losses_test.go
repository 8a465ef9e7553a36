package overlay

import (
	"testing"

	"callboard/bridge/overlay/api"
)

func TestAGapThatIsSentAgainCountsOnce(t *testing.T) {
	b := &step{}
	in := &inbox{sequence: &sequence{}, session: &session{}}
	for _, c := range []struct {
		gap  numbers
		why  api.Why
		want uint64
	}{
		{numbers{10, 19}, api.WhyOverflow, 10},
		{numbers{30, 39}, api.WhyOverflow, 20},
		{numbers{10, 19}, api.WhyOverflow, 20},
		{numbers{5, 44}, api.WhyOverflow, 40}, // notifications in flight were evicted after the connection ended
		{numbers{5, 44}, api.WhyOverflow, 40},
		{numbers{1, 4}, api.WhyAcknowledged, 40},
		{numbers{50, 50}, 200, 41}, // an invalid reason
	} {
		b.countGap(in, c.gap, c.why)
		if got := b.stats.Lost.Sum(); got != c.want || in.session.lost != c.want {
			t.Fatalf("after %v, the broker counts %d and the session %d, want %d", c.gap, got, in.session.lost, c.want)
		}
	}
}

func TestGapsOfAClientThatNeverReturnsStayCounted(t *testing.T) {
	for name, end := range map[string]func(crowdedInbox){
		"its session expires": func(in crowdedInbox) { in.b.edge.forget(in.inbox.session) },
		"its remote edge is gone": func(in crowdedInbox) {
			in.b.edge.release(in.inbox)
			in.b.source.unsubscribe(in.sequence)
		},
	} {
		in := newCrowdedInboxes(t, 1, api.Config{Inbox: api.Limits{Count: 10}})[0]
		for range 25 {
			in.match(100, "scans")
		}
		if s := in.b.Stats(); s.Unreported != 15 || s.Lost.Sum() != 0 {
			t.Errorf("before %s, %d are unreported and %d lost, want 15 and 0", name, s.Unreported, s.Lost.Sum())
		}
		end(in)
		if s := in.b.Stats(); s.Unreported != 0 || s.Lost[api.WhyOverflow] != 15 {
			t.Errorf("after %s, %d are unreported and %d lost, want 0 and 15", name, s.Unreported, s.Lost[api.WhyOverflow])
		}
	}
}
