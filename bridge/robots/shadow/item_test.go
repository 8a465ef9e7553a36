package shadow

import (
	"reflect"
	"slices"
	"testing"

	"callboard/bridge/link/frame"
	"callboard/bridge/overlay/api"
	"callboard/internal/testing/wiretest"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
)

func TestWireIsPinned(t *testing.T) {
	addr := player.Addr{Interf: player.InterfaceLaser, Index: 3}
	put := []*api.Subscription{{Subscription: protocol.Subscription{ID: "b", Condition: "true"}}}
	all := []Item{
		&Sets{Version: 7, Whole: true, Changes: []SetChange{{Handle: 4, Drop: []string{"a"}, Put: put}}},
		&Tested{Robot: "r\xff", Version: 300, Device: addr, Mark: mark3},
		&Flushed{"r"}, &Anew{"r", true}, &Primed{"r", 3},
		&State{Robot: "r", Version: 9, Devices: []DeviceState{{Addr: addr, Mark: mark3, Messages: []Message{{1, 2.5, []byte{1}}}}}, Policies: []subscribe.Policy{{Key: 1, ID: "b", At: 2}}},
		&Roster{From: 1, Version: 2, Robots: []api.Availability{{Robot: "r", Up: true, Since: 5}}},
		&Frame{Number: 2, Time: 100, Poses: []proximity.Pose{{Robot: "r", X: 1, Epoch: 1}}, Dropped: []string{"s"}},
		&Ticked{Robot: "r", Version: 9, Number: 2, Epoch: 1},
		&Limits{"0a1b"},
		&Arguments{[]condition.Argument{{Text: "pose.x", Type: condition.NumberArgument, Freshness: "{}"}}},
		&Forgot{"r", []string{"laser:1"}, true, []string{"sonar:0"}},
		&Tested{Robot: "r", Mark: mark3, Topic: "/estop std_msgs/Bool"},
		&State{Robot: "r", Devices: []DeviceState{{Mark: mark3, Topic: "/estop std_msgs/Bool"}}},
		&Skipped{Robot: "r", Version: 3, Keys: []subscribe.Key{4}},
		&Trial{Robot: "r", Number: 3, IsResetting: true, OldStalls: []player.Addr{addr}, World: WorldTrial{"w", 3, true, 4, 2.5}},
		&State{Robot: "r", Trial: &Trial{Number: 3}},
		&Expired{"r", 1}, &Published{Robot: "r", IsRepeated: true},
	}
	var current [][]byte
	for _, item := range all {
		current = append(current, Append(nil, item))
	}
	wiretest.Schema(t, frame.Version, codec.Schema())
	wiretest.Golden(t, frame.Version, current)
	if got, err := Parse(slices.Concat(current...)); err != nil || !reflect.DeepEqual(got, all) {
		t.Errorf("decoded %+v, %v", values(got), err)
	}
}

func BenchmarkTested(b *testing.B) {
	item := &Tested{Robot: "r17", Version: 300, Mark: mark3}
	var data []byte
	b.ReportAllocs()
	for b.Loop() {
		data = Append(data[:0], item)
		if _, err := Parse(data); err != nil {
			b.Fatal(err)
		}
	}
}
