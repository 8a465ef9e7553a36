package foxglove

import (
	"callboard/bridge/attach"
	"callboard/bridge/push/ros"
	"callboard/bridge/push/rosgraph"
)

// goalEnded writes a goal's final status and result. The caller holds mu.
func (c *client) goalEnded(to attach.Messages, e *rosgraph.GoalEnded) {
	for _, sub := range c.subs {
		data(to, sub.id, e.Stamp().Nanoseconds(), e.Message(sub.channel.topic, ros.ROS1))
	}
}
