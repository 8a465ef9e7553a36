package poses

import (
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"callboard/subscribe/proximity"
)

func TestOnlyDatedPosesAreWithheld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newQueueHub(new(false))
		stage := h.Stages()[0]
		stage.Open()
		var latest *proximity.Frame
		for tick := range int64(20) {
			pose := func(robot string) []proximity.Report {
				return []proximity.Report{{Robot: robot, Time: tick * 100_000, Through: tick * 100_000}}
			}
			stage.Receive("a", &Batch{Reports: pose("timely"), Dates: Dates{Local: time.Now().Add(-900 * time.Millisecond)}})
			stage.Receive("b", &Batch{Reports: pose("delayed"), Dates: Dates{Local: time.Now().Add(-1100 * time.Millisecond)}})
			stage.Receive("c", &Batch{Reports: pose("undated")})
			for f, _ := stage.take(); f != nil; f, _ = stage.take() {
				latest = f
			}
			time.Sleep(100 * time.Millisecond)
		}
		want := []string{"delayed"}
		if len(latest.Poses) != 2 || !slices.Equal(latest.Unplaced, want) || !slices.Equal(h.Unplaced(""), want) {
			t.Errorf("the frame has %v and lacks %v, and the hub lacks %v", latest.Poses, latest.Unplaced, h.Unplaced(""))
		}
	})
}

func TestReceiptLeavesWithItsBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stage := newQueueHub(new(false)).Stages()[0]
		stage.Open()
		for _, broker := range []string{"departed", "silent"} {
			stage.Receive(broker, &Batch{Reports: []proximity.Report{{Robot: broker}}, Dates: Dates{Local: time.Now()}})
		}
		stage.Away("departed", "departed")
		for tick := range int64(150) {
			pose := proximity.Report{Robot: "timely", Time: tick * 100_000, Through: tick * 100_000}
			stage.Receive("timely", &Batch{Reports: []proximity.Report{pose}, Dates: Dates{Local: time.Now()}})
			for f, _ := stage.take(); f != nil; f, _ = stage.take() {
			}
			time.Sleep(100 * time.Millisecond)
		}
		if got, want := slices.Sorted(maps.Keys(stage.receipts)), []string{"silent", "timely"}; !slices.Equal(got, want) {
			t.Errorf("the stage has receipts of %v, want %v", got, want)
		}
	})
}
