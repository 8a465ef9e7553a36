package mainjob

import (
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/sim/simtest"
)

// A local robot's first state is ready before the other broker has counted its robots.
func TestSubscribedPrecedesTheInitialState(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		robots := simtest.Wander(rig.Of(t), 4, "r0", "r1")
		brokers := brokertest.Row(t, 4, map[int]config.Player{0: {Address: robots[0], Robot: "r0"}, 3: {Address: robots[1], Robot: "r1"}})
		ws, _, err := rig.Of(t).WebSocket().Dial(brokers[3].WebSocketURL(), nil)
		if err != nil {
			t.Fatal(err)
		}
		defer ws.Close()
		check := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		check(ws.SetReadDeadline(time.Now().Add(brokertest.Patience)))
		check(ws.WriteJSON(map[string]string{"op": "hello"}))
		for _, id := range "abcdefgh" {
			check(ws.WriteJSON(map[string]string{"op": "subscribe", "id": string(id), "condition": "position.time >= 0", "trigger": "change"}))
			for subscribed, states := false, 0; states < 2; {
				var m struct{ Op string }
				check(ws.ReadJSON(&m))
				subscribed = subscribed || m.Op == "subscribed"
				if m.Op == "notify" {
					if states++; !subscribed {
						t.Fatalf("a notification of %c came before its subscribed", id)
					}
				}
			}
		}
	})
}
