package poses

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"callboard/subscribe/proximity"
)

func newQueueHub(isPooled *bool) *Hub {
	h := New(Config{Logger: slog.New(slog.DiscardHandler), Stage: proximity.Config{Reading: true}, IsPooled: func(string) bool { return *isPooled }})
	h.Want(map[string]bool{"": true})
	return h
}

func TestNewcomerIsBehindFastBroker(t *testing.T) {
	h := newQueueHub(nil)
	now := h.config.Clock.Micro()
	foreign := now + time.Hour.Microseconds()
	values := &proximity.Values{List: []proximity.Value{{Ticket: foreign}}}
	h.Stages()[0].Receive("b", &Batch{Reports: []proximity.Report{{Robot: "r1", Kind: proximity.Valued, Values: values}}})
	second := QueuesOf(h).Issue(float64(now) / 1e6)
	third := QueuesOf(h).Issue(float64(now)/1e6 + 600)
	if second <= foreign || third <= second {
		t.Errorf("the tickets are %d, %d and %d", foreign, second, third)
	}
}

func TestHandedOverRobotIsMissedWhileInPool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isPooled bool
		h := newQueueHub(&isPooled)
		h.Report("", proximity.Report{Robot: "r1", Kind: proximity.Gone})
		QueuesOf(h).HandOver("", "r1")
		for _, isPooled = range []bool{true, true, false} {
			time.Sleep(time.Minute)
			h.reviewHandovers()
			if isMissed := MembersOf(h).IsAway("", "r1"); isMissed != isPooled {
				t.Errorf("in the pool: %t, missed: %t", isPooled, isMissed)
			}
		}
	})
}

func TestFormerBrokerCannotRemoveRobot(t *testing.T) {
	h := newQueueHub(nil)
	h.Report("", proximity.Report{Robot: "r1", Kind: proximity.Gone})
	h.Stages()[0].Receive("b", &Batch{Reports: []proximity.Report{{Robot: "r1", Kind: proximity.Gone, Removed: true}}})
	if !MembersOf(h).IsAway("", "r1") {
		t.Error("the robot is no longer missed")
	}
}

func TestExpectedRobotIsMissedUntilForgotten(t *testing.T) {
	h := newQueueHub(nil)
	QueuesOf(h).Expect("hall", "r1")
	h.Want(map[string]bool{"hall": true})
	if !MembersOf(h).IsAway("hall", "r1") {
		t.Fatal("the robot is not missed")
	}
	MembersOf(h).DropUnclaimed("r1")
	if MembersOf(h).IsAway("hall", "r1") {
		t.Error("the robot is still missed")
	}
}
