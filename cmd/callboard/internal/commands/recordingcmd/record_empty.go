package recordingcmd

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"callboard/bridge/node"
	"callboard/bridge/recording/recorder"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/phrase"
	"callboard/internal/safetext"
	"callboard/internal/sorting"
	"callboard/subscribe"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

// explainEmptyRecording returns the error for a recording of a broker that has no message.
func explainEmptyRecording(ctx context.Context, env *cmdutil.Env, c *cli.Context, logger *slog.Logger, status recorder.Status) error {
	if received := status.Dropped + status.Unwritable; received > 0 { // sumUpRecording has given the reason
		return fmt.Errorf("nothing was recorded: %s could not be written", phrase.Plural(int(received), "message"))
	}
	robots, err := listRobotsAgain(ctx, env, c, logger)
	if err != nil {
		return fmt.Errorf("nothing was recorded: %w", err)
	}
	reason := silenceReason(robots, cmdutil.TextsOf(c, "robot"), cmdutil.TextsOf(c, "device"))
	return fmt.Errorf("nothing was recorded: %s", safetext.Line(reason))
}

// listRobotsAgain uses a new connection, because the recording's has ended. It also works after Ctrl-C.
func listRobotsAgain(ctx context.Context, env *cmdutil.Env, c *cli.Context, logger *slog.Logger) ([]node.Robot, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cmdclient.AnswerTime)
	defer cancel()
	config, err := cmdclient.Connection(env, c, logger)
	if err != nil {
		return nil, err
	}
	config.Anonymous = true
	config.Handle = func(callboard.Event) {}
	client, err := cmdclient.Dial(ctx, config)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	return cmdclient.ListRobots(ctx, client)
}

// silenceReason explains why a broker with these robots sends nothing for the patterns of --robot and --device.
func silenceReason(robots []node.Robot, robotPatterns, devicePatterns []string) string {
	if len(robots) == 0 {
		return "the broker has no robots, or none that the token allows"
	}
	if hint := cmdclient.PatternHint(robots, robotPatterns); hint != "" {
		return hint
	}
	selected := slices.DeleteFunc(slices.Clone(robots), func(r node.Robot) bool { return !subscribe.MatchesAny(robotPatterns, r.Robot.Robot) })
	up := slices.DeleteFunc(slices.Clone(selected), func(r node.Robot) bool { return r.State != protocol.RobotUp })
	if len(up) == 0 {
		return awayReason(selected)
	}
	if hint := deviceHint(up, devicePatterns); hint != "" {
		return hint
	}
	return fmt.Sprintf("%s sent no reading; is the simulation paused, or do the devices report only changes?", phrase.Plural(len(up), "connected robot"))
}

// awayReason returns the most common cause for some robots, which are all away.
func awayReason(away []node.Robot) string {
	example := robotWithCommonestCause(away)
	reason := "robot " + example.Robot.Robot + " is away"
	if len(away) > 1 {
		reason = fmt.Sprintf("all %d robots are away, such as %s", len(away), example.Robot.Robot)
	}
	if example.Error != "" {
		reason += ": " + example.Error
	}
	return reason
}

// robotWithCommonestCause returns the first robot with the most common of the known causes.
func robotWithCommonestCause(away []node.Robot) node.Robot {
	counts := map[string]int{}
	for _, r := range away {
		if r.Error != "" {
			counts[generalCause(r)]++
		}
	}
	return slices.MaxFunc(away, func(a, b node.Robot) int { return counts[generalCause(a)] - counts[generalCause(b)] })
}

// generalCause returns a robot's error without its name, addresses and times, which differ
// among robots that are away for the same cause.
func generalCause(r node.Robot) string {
	isSpecific := func(word string) bool {
		isName := strings.Trim(word, `"':,;()`) == r.Robot.Robot
		return isName || strings.ContainsAny(word, "0123456789")
	}
	return strings.Join(slices.DeleteFunc(strings.Fields(r.Error), isSpecific), " ")
}

// deviceHint lists the robots' devices if the patterns select none of them, or returns "".
func deviceHint(robots []node.Robot, patterns []string) string {
	if len(patterns) == 0 {
		return ""
	}
	var addresses []string
	for _, r := range robots {
		for _, d := range r.Devices {
			if device := d.Device(); device != nil && subscribe.SelectsDevice(patterns, device) {
				return ""
			}
			addresses = append(addresses, fmt.Sprintf("%s:%d", d.Interface, d.Index))
		}
	}
	sorting.SortFunc(addresses, phrase.Compare)
	known := cmdutil.Dash(strings.Join(slices.Compact(addresses), ", "))
	return fmt.Sprintf("--device %s matches no device; the devices are %s", strings.Join(patterns, " "), known)
}
