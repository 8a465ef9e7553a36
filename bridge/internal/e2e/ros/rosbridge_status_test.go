package bridge_test

import (
	"net/http"
	"strings"
	"testing"

	"callboard/bridge/internal/rig"
)

// roslibpy raises an exception for every status message.
func TestRosbridgeStatusIsOptIn(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := simulated(t, nil, "r0")
		for path, agent := range map[string]string{"/": "any", "/rosbridge": "AutobahnPython/22.7.1"} {
			p := speak(t, b, path, http.Header{"User-Agent": {agent}})
			p.say(`{"op":"subscribe","id":"silent","topic":"/none"}`)
			p.say(`{"op":"publish","id":"silent","topic":"/chatter","msg":{}}`)
			p.say(`{"op":"set_level","level":"error"}`)
			p.say(`{"op":"subscribe","id":"reported","topic":"/none"}`)
			if m := p.hearsText(`"op"`); m["id"] != "reported" || !strings.Contains(m["msg"].(string), "does not exist") {
				t.Errorf("%s at %s first got %v", agent, path, m)
			}
		}
	})
}
