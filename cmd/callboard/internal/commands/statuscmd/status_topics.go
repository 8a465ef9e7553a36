package statuscmd

import (
	"callboard/bridge/node"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdutil"
)

// topicTable lists what becomes of the topics of ROS robots.
func topicTable(robots []node.Robot) cmdutil.Table {
	t := cmdutil.Table{Headings: []string{"ROBOT", "TOPIC", "TYPE", "USE", "REASON"}}
	for _, r := range robots {
		if r.ROS == nil {
			continue
		}
		for _, topic := range r.ROS.Topics {
			use := topic.Use
			if topic.Device != "" {
				use = topic.Device
			}
			t.Add(r.Robot.Robot, cmdconfig.TopicLabel(topic), cmdutil.Dash(topic.Type), use, cmdutil.Dash(topic.Reason))
		}
	}
	return t
}
