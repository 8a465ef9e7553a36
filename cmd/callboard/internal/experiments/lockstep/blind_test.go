//go:build unix

package lockstep

import (
	"fmt"
	"testing"

	"callboard/subscribe/protocol"
)

func TestBlindPrecedesStepped(t *testing.T) {
	_, p := attached(t)
	p.say(`{"op":"subscribe","id":"hit","condition":"bumper.any","robots":["r0"]}`)
	p.say(`{"op":"subscribe","id":"sees","condition":"position.stall","robots":["r0"]}`)
	var got []string
	for range 3 {
		p.say(`quiet {"op":"step"}`)
		for m := p.read(); m["op"] != protocol.OpStepped; m = p.read() {
			if m["closed"] != nil {
				t.Fatal(m)
			}
			if m["op"] == protocol.OpBlind {
				got = append(got, fmt.Sprint(m["ids"], m["causes"]))
			}
		}
	}
	if want := "[hit] [map[cause:no_device message:no bumper of:bumper robots:[r0]]]"; len(got) != 1 || got[0] != want {
		t.Errorf("got %q, want only %q", got, want)
	}
}
