package cmdconfig

import (
	"context"
	"fmt"
	"sync"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/extensions/ros/roslive"
	"callboard/bridge/robots/rosrobot"
	"callboard/cmd/callboard/internal/commands/cmdutil"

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

// OpenBridge connects to a bridge and waits for its robots. Call stop unless it fails.
func OpenBridge(ctx context.Context, reading roslive.Config) (source *roslive.Source, stop func(), err error) {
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

// TopicLabel names a topic, with the frame of the sensor if it has several.
func TopicLabel(t rosrobot.TopicReport) string {
	if t.Frame == "" {
		return t.Topic
	}
	return fmt.Sprintf("%s (frame %q)", t.Topic, t.Frame)
}
