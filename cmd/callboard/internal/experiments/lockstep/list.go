package lockstep

import (
	"cmp"

	"callboard/bridge/node"
	"callboard/bridge/robots"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// list answers a list message, whose subject the server has checked.
func (c *Controller) list(what string) any {
	switch what {
	case "robots":
		all := []node.Robot{}
		for _, r := range c.robots {
			listed := robots.Robot{
				Robot: r.name, World: r.world, Simulated: !r.published, Published: r.published, State: r.state(), Devices: robots.ListDevices(r.devices),
			}
			if !r.published {
				listed.Hold = c.motion.Held(r.name)
			}
			all = append(all, node.Robot{Broker: source, Source: c.overlay.Source(), Robot: listed})
		}
		return all
	case "subscriptions":
		all := []node.Subscription{}
		for _, client := range c.overlay.Clients() {
			for _, s := range client.Subscriptions {
				all = append(all, node.Subscription{
					Client: client.Client, Subscription: s.Subscription.Subscription, Broker: source, Attached: true, Matching: s.Robots, Sequence: []node.Sequence{},
					Blind: c.blind.Summary(uint64(client.Conn), s.ID),
				})
			}
		}
		sorting.SortStableFunc(all, func(a, b node.Subscription) int { return cmp.Compare(a.Client, b.Client) })
		return all
	}
	return []protocol.BrokerURL{{ID: source, URL: c.endpoint.url}}
}
