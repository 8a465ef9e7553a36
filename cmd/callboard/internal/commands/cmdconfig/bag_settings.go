package cmdconfig

import (
	"fmt"
	"maps"
	"strings"

	"callboard/bridge/config"
	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/rosdef"
	"callboard/player"

	"github.com/urfave/cli/v2"
)

// MsgPathFlag returns the flag --msg-path.
func MsgPathFlag() cli.Flag {
	return cmdutil.Repeated("msg-path", "search `DIR` for PACKAGE/msg/TYPE.msg, for ROS types that a bag or bridge does not define (repeatable)")
}

// BagSettings are the flags that change how ROS bags are read. They must be known
// before the scenario is resolved, which needs the bags' robots. The zero value sets nothing.
type BagSettings struct {
	types  *rosdef.Library
	robots map[string]config.Robot
}

// ReadBagSettings reads --msg-path and --config. It leaves the problems of the
// configuration for the scenario to report.
func ReadBagSettings(env *cmdutil.Env, c *cli.Context) (s BagSettings, err error) {
	if s.types, err = rosdef.NewLibrary(cmdutil.TextsOf(c, "msg-path")); err != nil {
		return s, fmt.Errorf("--msg-path: %w", err)
	}
	files := ConfigFiles(c)
	if len(files) == 0 {
		return s, nil
	}
	defer env.Reading.Store(env.Reading.Swap(true))
	settings, _ := env.Scenarios.Configuration(files)
	s.robots = map[string]config.Robot{}
	for name := range settings.Robots {
		s.robots[name] = settings.Robot(name)
	}
	for _, name := range settings.RobotNames() {
		s.robots[name] = settings.Robot(name)
	}
	return s, nil
}

// Apply passes the settings to a file that was given as NAME=FILE, or without a name.
func (s BagSettings) Apply(f *recording.File, name string) {
	poses := map[string]bags.PoseSetting{}
	renamed := map[string]bags.PoseSetting{}
	for robot, r := range s.robots {
		setting := bags.PoseSetting{Topic: r.PoseTopic, Localized: r.PoseSource == player.SourceLocalize.String()}
		recorded, hasPrefix := strings.CutPrefix(robot, name+"-")
		switch {
		case name != "" && robot == name:
			renamed[""] = setting
		case name != "" && hasPrefix:
			renamed[recorded] = setting
		default:
			poses[robot] = setting
		}
	}
	maps.Copy(poses, renamed)
	bags.Configure(f, bags.Settings{Poses: poses, Types: s.types})
}
