package initcmd

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"callboard/bridge/config"
	"callboard/bridge/extensions/ros/roslive"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/safetext"
	"callboard/internal/sorting"
)

// addBridge asks a bridge what it offers, and takes it into the plan.
func (l *plan) addBridge(ctx context.Context, table config.ROS, dial cmdutil.DialFunc) error {
	source, stop, err := cmdconfig.OpenBridge(ctx, roslive.Config{Address: table.Address, Robot: table.Robot, SensorsOnly: true, Dial: dial, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	defer stop()
	var b strings.Builder
	note := func(format string, values ...any) {
		b.WriteString("# " + safetext.Line(fmt.Sprintf(format, values...)) + "\n")
	}
	b.WriteString("\n[[ros]]\n")
	names := source.Names()
	var warnings []string
	hasSensors := false
	for _, name := range names {
		report := source.Report(name)
		for _, t := range report.Topics {
			switch {
			case t.Device != "":
				hasSensors = true
				note("%s: %s is %s", name, cmdconfig.TopicLabel(t), t.Device)
			case strings.HasPrefix(t.Type, "geometry_msgs/Twist"):
				note("%s: %s has velocities (%s)", name, t.Topic, t.Type)
			}
		}
		isSettled := func(text string) bool { return strings.Contains(text, "set namespace =") } // by the key below
		warnings = append(warnings, slices.DeleteFunc(report.Warnings, isSettled)...)
	}
	sorting.Sort(warnings)
	for _, text := range slices.Compact(warnings) {
		note("Warning: %s", text)
	}
	fmt.Fprintf(&b, "address = %q\n", table.Address)
	if len(names) == 1 {
		fmt.Fprintf(&b, "robot = %q\n", names[0])
	}
	if len(names) == 1 && hasSensors {
		fmt.Fprintf(&b, "namespace = %q\n", source.Report(names[0]).Namespace)
	}
	b.WriteString("# output = \"cmd_vel_safe\"           # remap the base to this topic; without it, robots are read-only\n")
	b.WriteString("# input = \"cmd_vel\"                 # pass this topic's velocities through the rules\n")
	l.bridges = append(l.bridges, b.String())
	return nil
}
