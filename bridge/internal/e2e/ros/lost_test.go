package ros

import (
	"fmt"
	"testing"

	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// The list of brokers has each client's lost notifications, also before the client is told.
func TestListNamesClientsWithLosses(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.BareBroker(t, func(c *config.Config) { c.Limits.Inbox.Count = 8 })
		hello := func(name string) *brokertest.DialectProgram {
			p := brokertest.Speak(t, b, "/ws", nil, "callboard.v1")
			p.Say(fmt.Sprintf(`{"op":"hello","client":%q,"window":1}`, name))
			p.HearsText(`"welcome"`)
			return p
		}
		slow, operator := hello("slow"), hello("operator")
		lost := func(client string) float64 {
			operator.Say(`{"op":"list","id":"l","what":"brokers"}`)
			reply := operator.HearsText(`"sessions"`)
			for _, s := range brokertest.ValueAt(reply["result"].([]any)[0], "sessions").([]any) {
				if n, ok := brokertest.ValueAt(s, "lost").(float64); ok && brokertest.ValueAt(s, "client") == client {
					return n
				}
			}
			t.Fatalf("no count for %s in %v", client, reply)
			return 0
		}
		slow.Say(`{"op":"subscribe","id":"all","condition":"custom.heat >= 0"}`)
		slow.HearsText(`"subscribed"`)
		for heat := range 20 {
			operator.Say(fmt.Sprintf(`{"op":"publish","robot":"oven","interface":"custom","reading":{"heat":%d}}`, heat))
		}
		first := slow.HearsText(`"notify"`)
		brokertest.Until(t, "the loss of all that the inbox cannot hold", func() bool { return lost("slow") == 20-8 })

		slow.Say(fmt.Sprintf(`{"op":"ack","source":%q,"num":%v}`, first["source"], first["seq"]))
		gap := slow.HearsText(`"gap"`)
		slow.Say(`{"op":"unsubscribe","id":"all"}`)
		slow.Say(`{"op":"list","id":"done","what":"robots"}`)
		slow.HearsText(`"done"`)
		if got, want := lost("slow"), gap["to"].(float64)-gap["from"].(float64)+1; got != want {
			t.Errorf("%v lost after %v", got, gap)
		}
		if got := lost("operator"); got != 0 {
			t.Errorf("the operator lost %v", got)
		}
	})
}
