package ros

import (
	"net/http"
	"strings"
	"testing"

	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// roslibpy raises an exception for every status message.
func TestRosbridgeStatusIsOptIn(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, nil, "r0")
		for path, agent := range map[string]string{"/": "any", "/rosbridge": "AutobahnPython/22.7.1"} {
			p := brokertest.Speak(t, b, path, http.Header{"User-Agent": {agent}})
			p.Say(`{"op":"subscribe","id":"silent","topic":"/none"}`)
			p.Say(`{"op":"publish","id":"silent","topic":"/chatter","msg":{}}`)
			p.Say(`{"op":"set_level","level":"error"}`)
			p.Say(`{"op":"subscribe","id":"reported","topic":"/none"}`)
			if m := p.HearsText(`"op"`); m["id"] != "reported" || !strings.Contains(m["msg"].(string), "does not exist") {
				t.Errorf("%s at %s first got %v", agent, path, m)
			}
		}
	})
}
