package stopkeys

import (
	"maps"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestKeys(t *testing.T) {
	a, b := Stop{"r0", "a:1", "position2d:0"}, Stop{"r0", "b:1", "position2d:0"}
	k := Keys{}
	record := func(s Stop, owed bool) { maps.Copy(k, k.Changes([]Stop{s}, owed)) }
	want := func(when string, stops ...Stop) {
		t.Helper()
		if diff := cmp.Diff(stops, k.Stops("")); diff != "" || k["r0"] != (len(stops) > 0) {
			t.Errorf("%s: the name is %v; stops (-want +got):\n%s", when, k["r0"], diff)
		}
	}
	if record(a, false); len(k) > 0 {
		t.Errorf("clearing created the keys %v", k)
	}
	record(a, true)
	record(b, true)
	want("two devices under one name", a, b)
	record(a, false)
	want("one is cleared", b)
	k["r0"] = false
	want("an earlier release cleared the name")
	record(a, true)
	want("the name is set again", a)
	record(a, false)
	want("all are cleared")
	k["r0"] = true
	want("an earlier release set the name", Stop{Robot: "r0"})
}
