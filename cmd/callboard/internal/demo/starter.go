package demo

import (
	"fmt"
	"net/url"

	"callboard/subscribe/protocol"
)

// The subscription that the web UI opens with. A wandering robot comes this close to an obstacle
// in about one scan of twenty.
const (
	starterCondition = "laser.front < 0.6"
	starterTrigger   = protocol.TriggerRising
)

// starter answers GET /api/demo.
func starter() any {
	return map[string]any{"condition": starterCondition, "trigger": starterTrigger}
}

// StarterLink adds the subscription to the address of a web UI. The sides of a pair need it,
// because they are ordinary brokers without /api/demo.
func StarterLink(page string) string {
	subscription := fmt.Sprintf(`%s {"trigger":%q}`, starterCondition, starterTrigger)
	return page + "/#condition=" + url.QueryEscape(subscription)
}
