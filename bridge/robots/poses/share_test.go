package poses

import (
	"reflect"
	"testing"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/link/frame"
	"callboard/internal/testing/wiretest"
	"callboard/subscribe/proximity"
)

func TestWireIsPinned(t *testing.T) {
	want := &Batch{Backlog: true, Reports: []proximity.Report{{Robot: "r", Kind: proximity.Standing, Time: -5, Through: proximity.Never, X: 0.1, Y: 2, Yaw: 3, Epoch: 4}}}
	want.Dates.Sender = expiry.Date{Incarnation: "b1", Time: 7}
	data, err := want.Encode()
	if err != nil {
		t.Fatal(err)
	}
	wiretest.Schema(t, frame.Version, codec.Schema())
	if got, err := Decode(data); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("decoded %+v, %v", got, err)
	}
	for n := range data {
		if _, err := Decode(data[:n]); err == nil {
			t.Errorf("the first %d bytes were accepted", n)
		}
	}
}

func TestJournal(t *testing.T) {
	j := journal{base: latest{}}
	for at := range int64(21) {
		j.add(proximity.Report{Robot: "r", Time: at}, time.Duration(at)*time.Second, true)
	}
	for after, standing := range map[int64]int64{15: 15, Present: 20, 3: 9} {
		want := []proximity.Report{{Robot: "r", Kind: proximity.Standing, Time: standing}}
		for at := standing + 1; at <= 20; at++ {
			want = append(want, proximity.Report{Robot: "r", Time: at})
		}
		if got := j.since(after); !reflect.DeepEqual(got, want) {
			t.Errorf("after %d: %v", after, got)
		}
	}
	j.add(proximity.Report{Robot: "r", Kind: proximity.Gone}, 21*time.Second, true)
	if got := j.since(Present); len(got) != 1 || got[0].Kind != proximity.Gone {
		t.Errorf("a robot that is away gives %v", got)
	}
	j.add(proximity.Report{Robot: "r", Kind: proximity.Gone, Removed: true}, 22*time.Second, true)
	if got := j.since(Present); len(got) > 0 {
		t.Errorf("a robot that was removed gives %v", got)
	}
}
