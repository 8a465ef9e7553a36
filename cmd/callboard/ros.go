package main

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/node"
	"callboard/bridge/record"
	"callboard/cmd/callboard/internal/cmdutil"
	"callboard/cmd/callboard/internal/safetext"
	"callboard/player/roslive"

	"github.com/urfave/cli/v2"
)

// ROSFlag returns the flag --ros. The verb says what the command does with the robots.
func ROSFlag(verb string) cli.Flag {
	return cmdutil.Repeated("ros", "the foxglove_bridge of ROS robots to "+verb+", `[NAME=]URL` (repeatable); NAME is the name of its only robot")
}

// ROSFlags reads the --ros flags.
func ROSFlags(c *cli.Context) (tables []config.ROS, err error) {
	for _, text := range cmdutil.TextsOf(c, "ros") {
		table, err := config.ParseROS(text)
		if err != nil {
			return nil, cmdutil.Usagef("--ros: %v", err)
		}
		tables = append(tables, table)
	}
	return tables, nil
}

// discoveryPause is how long a bridge must have listed no new topic before its robots count as complete.
const discoveryPause = 1500 * time.Millisecond

// openBridge connects to a bridge and waits for its robots. Call stop unless it fails.
func openBridge(ctx context.Context, reading roslive.Config) (source *roslive.Source, stop func(), err error) {
	reading.Settle = discoveryPause
	source = roslive.New(reading)
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var group sync.WaitGroup
	group.Go(func() { _ = source.Run(running) }) // it ends only with its context
	stop = func() {
		cancel()
		group.Wait()
	}
	if err := source.Await(ctx); err != nil {
		stop()
		return nil, nil, fmt.Errorf("%s: %w", reading.Address, err)
	}
	return source, stop, nil
}

// recordBridges adds the robots that the configuration's bridges have now to a recording. Call stop
// after the recording, even if it fails.
func recordBridges(ctx context.Context, env *cmdutil.Env, c *config.Config, r *record.Config, devices []string) (stop func(), err error) {
	var stops []func()
	stop = func() {
		for _, one := range stops {
			one()
		}
	}
	sources := map[string]*roslive.Source{}
	found := map[string][]string{}
	for _, table := range c.ROS {
		reading := bridge.ROSConfig(c, table)
		reading.SensorsOnly = true
		reading.Logger = r.Logger
		reading.Dial = env.Dialer()
		source, stopSource, err := openBridge(ctx, reading)
		if err != nil {
			return stop, err
		}
		stops = append(stops, stopSource)
		sources[table.Address] = source
		found[table.Address] = source.Names()
	}
	all, refused := c.WithROSRobots(found, nil)
	if len(refused) > 0 {
		return stop, fmt.Errorf("%s", refused[0])
	}
	for _, robot := range all.Players {
		if robot.ROS != nil {
			dial := sources[robot.ROS.Address].Dialer(robot.Robot)
			r.Servers = append(r.Servers, record.Server{Address: robot.Address, Robot: robot.Robot, World: robot.World, Devices: devices, Settings: all.Settings(robot), Dial: dial})
		}
	}
	return stop, nil
}

// addBridge asks a bridge what it offers, and takes it into the plan.
func (l *plan) addBridge(ctx context.Context, table config.ROS, dial cmdutil.DialFunc) error {
	source, stop, err := openBridge(ctx, roslive.Config{Address: table.Address, Robot: table.Robot, SensorsOnly: true, Dial: dial, Logger: slog.New(slog.DiscardHandler)})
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
				note("%s: %s is %s", name, topicLabel(t), t.Device)
			case strings.HasPrefix(t.Type, "geometry_msgs/Twist"):
				note("%s: %s has velocities (%s)", name, t.Topic, t.Type)
			}
		}
		isSettled := func(text string) bool { return strings.Contains(text, "set namespace =") } // by the key below
		warnings = append(warnings, slices.DeleteFunc(report.Warnings, isSettled)...)
	}
	slices.Sort(warnings)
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

// topicLabel names a topic, with the frame of the sensor if it has several.
func topicLabel(t roslive.TopicReport) string {
	if t.Frame == "" {
		return t.Topic
	}
	return fmt.Sprintf("%s (frame %q)", t.Topic, t.Frame)
}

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
			t.Add(r.Robot.Robot, topicLabel(topic), cmdutil.Dash(topic.Type), use, cmdutil.Dash(topic.Reason))
		}
	}
	return t
}
