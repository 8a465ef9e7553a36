package cmdclient

import (
	"testing"

	callboard "callboard/clients/go"
)

func TestLineOfCustomAndProximity(t *testing.T) {
	for _, c := range []struct{ kind, reading, want string }{
		{"custom", `{"a":1,"b":true,"c":"x y","d":"\u001b[2J","e":null,"vx":6,"g":7,"time":1,"index":0}`, `a=1 b=true c="x y" d="\x1b[2J" e=null vx=6 g=7`},
		{"proximity", `{"time":1,"index":0,"x":1,"y":2,"yaw":0,"nearest":{"distance":0.4,"robot":"r2","bearing":1}}`, "nearest.robot=r2 nearest.distance=0.4 nearest.bearing=1 x=1 y=2 yaw=0"},
		{"proximity", `{"x":1,"nearest":{"distance":null,"robot":"","bearing":null}}`, "x=1"},
	} {
		var n callboard.Notification
		n.Robot, n.Interface, n.Reading = "r", c.kind, []byte(c.reading)
		if got := new(NotificationPrinter).Line(&n); got != "r "+c.kind+":0 0.000 "+c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
