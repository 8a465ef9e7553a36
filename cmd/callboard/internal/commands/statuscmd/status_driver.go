package statuscmd

import (
	"cmp"
	"strings"
	"time"

	"callboard/bridge/node"
	"callboard/cmd/callboard/internal/commands/cmdutil"
)

// driverTable shows who is driving each robot. Deadlines are by the clock of the robot's
// broker, which may differ from ours, so they are not shown as time remaining.
func driverTable(robots []node.Robot) cmdutil.Table {
	t := cmdutil.Table{Headings: []string{"ROBOT", "SENDER", "COMMAND", "UNTIL"}}
	for _, r := range robots {
		d := r.Driver
		if d == nil {
			continue
		}
		var ends []string
		if d.Until > 0 {
			ends = append(ends, time.UnixMilli(int64(d.Until*1000)).Format("2006-01-02T15:04:05.0Z07:00"))
		}
		if d.Tied {
			ends = append(ends, "disconnected")
		}
		t.Add(r.Robot.Robot, cmdutil.Dash(d.Name), d.Command, cmp.Or(strings.Join(ends, " or "), "replaced"))
	}
	t.Sort()
	return t
}
