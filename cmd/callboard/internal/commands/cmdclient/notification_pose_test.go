package cmdclient

import (
	"testing"

	callboard "callboard/clients/go"
)

func TestLineShowsCorrections(t *testing.T) {
	for reading, want := range map[string]string{
		`{"ranges":[1],"invalid":0,"min":1,"bearing":0.5,"direction":0.5,"front":1}`:  "min=1 bearing=0.5 front=1",
		`{"ranges":[1],"invalid":3,"min":1,"bearing":0.5,"direction":-0.5,"front":1}`: "min=1 bearing=0.5 front=1 direction=-0.5 invalid=3",
		`{"x":0,"pose":{"x":3,"y":4,"yaw":1.5708,"source":"world"}}`:                  "x=0 pose.x=3 pose.y=4 pose.yaw=1.571",
	} {
		var n callboard.Notification
		n.Robot, n.Interface, n.Reading = "r", "device", []byte(reading)
		if got := new(NotificationPrinter).Line(&n); got != "r device:0 0.000 "+want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
