package demo

import "callboard/subscribe/protocol"

// starter answers GET /api/demo with the subscription that the web UI opens with. A wandering
// robot comes this close to an obstacle in about one scan of twenty.
func starter() any {
	return map[string]any{"condition": "laser.front < 0.6", "trigger": protocol.TriggerRising}
}
