package rules

import (
	"strings"
	"testing"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

func TestDefaultRegistriesDisagree(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		ids, links := []string{"b1", "b2"}, []string{rig.Of(t).FreeAddress(), rig.Of(t).FreeAddress()}
		var all []*bridge.Bridge
		for i := range ids {
			all = append(all, brokertest.BareBroker(t, func(c *config.Config) {
				c.Broker.ID, c.Broker.Links = ids[i], links[i]
				c.Neighbours = []config.Neighbour{{ID: ids[1-i], Address: links[1-i]}}
			}))
		}
		for _, b := range all {
			c := brokertest.PlainHello(t, b.WebSocketURL())
			brokertest.Until(t, "both brokers list the disagreement", func() bool {
				c.Say(`{"op":"list","id":"l","what":"brokers"}`)
				return strings.Count(c.Expect("reply"), "neither sees the other's robots") == 2
			})
		}
	})
}
