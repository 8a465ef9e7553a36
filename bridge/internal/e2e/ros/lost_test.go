package bridge_test

import (
	"fmt"
	"testing"

	"callboard/bridge/config"
	"callboard/bridge/internal/rig"
)

// The list of brokers has each client's lost notifications, also before the client is told.
func TestListNamesClientsWithLosses(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := bare(t, func(c *config.Config) { c.Limits.Inbox.Count = 8 })
		hello := func(name string) *dialectProgram {
			p := speak(t, b, "/ws", nil, "callboard.v1")
			p.say(fmt.Sprintf(`{"op":"hello","client":%q,"window":1}`, name))
			p.hearsText(`"welcome"`)
			return p
		}
		slow, operator := hello("slow"), hello("operator")
		lost := func(client string) float64 {
			operator.say(`{"op":"list","id":"l","what":"brokers"}`)
			reply := operator.hearsText(`"sessions"`)
			for _, s := range at(reply["result"].([]any)[0], "sessions").([]any) {
				if n, ok := at(s, "lost").(float64); ok && at(s, "client") == client {
					return n
				}
			}
			t.Fatalf("no count for %s in %v", client, reply)
			return 0
		}
		slow.say(`{"op":"subscribe","id":"all","condition":"custom.heat >= 0"}`)
		slow.hearsText(`"subscribed"`)
		for heat := range 20 {
			operator.say(fmt.Sprintf(`{"op":"publish","robot":"oven","interface":"custom","reading":{"heat":%d}}`, heat))
		}
		first := slow.hearsText(`"notify"`)
		until(t, "the loss of all that the inbox cannot hold", func() bool { return lost("slow") == 20-8 })

		slow.say(fmt.Sprintf(`{"op":"ack","source":%q,"num":%v}`, first["source"], first["seq"]))
		gap := slow.hearsText(`"gap"`)
		slow.say(`{"op":"unsubscribe","id":"all"}`)
		slow.say(`{"op":"list","id":"done","what":"robots"}`)
		slow.hearsText(`"done"`)
		if got, want := lost("slow"), gap["to"].(float64)-gap["from"].(float64)+1; got != want {
			t.Errorf("%v lost after %v", got, gap)
		}
		if got := lost("operator"); got != 0 {
			t.Errorf("the operator lost %v", got)
		}
	})
}
