package listing

import (
	"testing"

	"callboard/bridge/clientapi"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/node/internal/peers/peerstest"
)

func TestAnswersOtherBrokers(t *testing.T) {
	network := peerstest.Alone(t)
	local, _ := peerstest.Robots(t)
	lists := New(Config{Network: network, Robots: local, Plan: func(world string) ([]byte, bool) { return []byte(world), true }})
	scope := peers.Scope{List: "robots", Robots: []string{"r*"}, Queues: []string{"q"}, Token: "t"}
	peerstest.ExpectAnswer(t, network, scope, `{"list":"robots","robots":["r*"],"queues":["q"],"token":"t"}`, `"robot":"r0"`)
	peerstest.ExpectAnswer(t, network, planQuestion{Plan: "hall"}, `{"plan":"hall","robots":null}`, "hall")
	if seen, _, err := lists.AllRobots(t.Context(), clientapi.Grant{Robots: []string{"other"}}); err != nil || len(seen) > 0 {
		t.Errorf("a token for another robot sees %v (%v)", seen, err)
	}
}
