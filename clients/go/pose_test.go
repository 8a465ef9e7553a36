package callboard

import "testing"

func TestPose(t *testing.T) {
	for reading, want := range map[string]Pose{
		`{"x":1,"y":2,"yaw":3}`:                                                {X: 1, Y: 2, Yaw: 3},
		`{"x":1,"y":2,"yaw":3,"pose":null}`:                                    {},
		`{"x":1,"y":2,"yaw":3,"pose":{"x":4,"y":5,"yaw":0,"source":"origin"}}`: {X: 4, Y: 5, Source: "origin"},
	} {
		var n Notification
		n.Interface, n.Reading = "position2d", []byte(reading)
		if got, ok := n.Pose(); got != want || ok != (want != Pose{}) {
			t.Errorf("%s: got %v, %v; want %v", reading, got, ok, want)
		}
	}
}
