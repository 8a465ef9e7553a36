package foxglove

import (
	"callboard/bridge/clientapi"
	"callboard/bridge/extensions/ros/messages"
	"callboard/bridge/extensions/ros/rosgraph"
)

// goalEnded writes a goal's final status and result. The caller holds mu.
func (c *client) goalEnded(to clientapi.Messages, e *rosgraph.GoalEnded) {
	for _, sub := range c.subs {
		data(to, sub.id, e.Stamp().Nanoseconds(), e.Message(sub.channel.topic, messages.ROS1))
	}
}
