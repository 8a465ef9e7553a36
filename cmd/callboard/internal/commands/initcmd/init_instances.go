package initcmd

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdports"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scaffold/instances"
	"callboard/cmd/callboard/internal/scaffold/netplan"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/phrase"
	"callboard/internal/problem"

	"github.com/urfave/cli/v2"
)

// initInstances writes the folder of --instances.
func initInstances(env *cmdutil.Env, c *cli.Context, args []string) error {
	plan, err := instanceFlags(c, args)
	if err != nil {
		return err
	}
	original, err := instanceOriginal(c)
	if err != nil {
		return err
	}
	original.Prefix = instances.Name(0) + "-"
	first, err := cmdconfig.Resolve(env, scenario.Inputs{Flags: func(c *config.Config) {
		c.Broker.ID = "init" // the host name need not be a valid one
		c.Players = []config.Player{original}
		c.Broker.Listen = "127.0.0.1:0" // the layout checks the ports
		c.Gateway.Listen = plan.Gateway
	}})
	if err != nil {
		return err
	}
	plan.Robots = len(first.Config.RobotNames())
	if plan.Source, err = instances.Read(scenario.ReadFile, original.CFG); err != nil {
		return err
	}
	layout, err := instances.New(plan)
	if err != nil {
		return cmdutil.Usagef("%v", err)
	}
	brokerFiles, err := plan.Network.Files(time.Now())
	if err != nil {
		return err
	}
	files := append(layout.PlayerFiles(), brokerFiles...)
	files = append(files, layout.Script(absoluteCommand(env.CommandName()), problem.ShellWord))
	for _, file := range files {
		path := filepath.Join(plan.Folder, file.Name)
		if slices.ContainsFunc(plan.Source.Files(), func(source string) bool { return cmdutil.SameFile(source, path) }) {
			return fmt.Errorf("%s would be replaced by its own copy; choose another folder", path)
		}
	}
	if err := writeFolder(env, c, plan.Folder, files); err != nil {
		return err
	}
	describeInstances(env, plan, layout, first.Config)
	suggestInstanceCommands(env, plan)
	return nil
}

// instanceFlags reads the folder and all flags but --player-cfg.
func instanceFlags(c *cli.Context, args []string) (plan instances.Config, err error) {
	for _, flag := range []string{"world", "plan", "player", "ros"} {
		if c.IsSet(flag) {
			return plan, cmdutil.Usagef("--instances and --%s cannot be combined; --instances copies the file of --player-cfg, which init --world can generate", flag)
		}
	}
	if err := refuseFloorPlanFlags(c); err != nil {
		return plan, err
	}
	if len(args) == 0 || args[0] == "" || slices.Contains([]string{".toml", ".cfg"}, strings.ToLower(filepath.Ext(args[0]))) {
		return plan, cmdutil.Usagef("--instances writes several files; expected a folder, as in callboard init lab --player-cfg cave.cfg --instances 4")
	}
	firstPort, given := cmdports.PlayerPort(c)
	if given && firstPort == 0 {
		return plan, cmdutil.Usagef("--player-port 0: the files need fixed ports; expected 1 to 65535")
	}
	brokers, err := strconv.Atoi(cmp.Or(c.String("brokers"), "1"))
	if err != nil {
		return plan, cmdutil.Usagef("--brokers %q: expected a number with --instances, because the start script runs everything on this machine", c.String("brokers"))
	}
	network, err := netplan.NewLocal(brokers, c.String("listen"))
	if err != nil {
		return plan, cmdutil.Usagef("%v", err)
	}
	return instances.Config{Folder: args[0], Count: cmdconfig.InstanceCount(c), FirstPort: firstPort, Gateway: c.String("gateway"), Network: network}, nil
}

// instanceOriginal returns the Player configuration to copy.
func instanceOriginal(c *cli.Context) (config.Player, error) {
	players, err := cmdconfig.PlayerCfgFlags(c)
	switch {
	case err != nil:
		return config.Player{}, err
	case len(players) != 1:
		return config.Player{}, cmdutil.Usagef("--instances needs exactly one --player-cfg FILE.cfg; callboard worlds export cave writes an example")
	case players[0].Prefix != "" || players[0].Address != "":
		return config.Player{}, cmdutil.Usagef("--instances chooses the names and addresses; expected --player-cfg %s, and --player-port for the first port", cmdutil.ShellPath(players[0].CFG))
	}
	return players[0], nil
}

// describeInstances prints the names and ports. first is the configuration of the first instance.
func describeInstances(env *cmdutil.Env, plan instances.Config, layout *instances.Layout, first *config.Config) {
	env.Say(env.Stderr, "\n%s with %s each. The first has the world %s and the robot %s.",
		phrase.Plural(plan.Count, "instance"), phrase.Plural(plan.Robots, "robot"), first.Players[0].World, first.RobotNames()[0])
	for i, share := range layout.Shares {
		broker := plan.Network.Brokers[i]
		lowest := share.Instances[0]
		highest := share.Instances[len(share.Instances)-1]
		names := strings.Join(slices.Compact([]string{lowest.Name, highest.Name}), " to ")
		line := fmt.Sprintf("  %s at %s reads %s, from Player port %d", broker.ID, broker.URL, names, lowest.Ports.First)
		if share.Gateway.First != 0 {
			line += "; its gateway has " + share.Gateway.String()
		}
		env.Say(env.Stderr, "%s", line)
	}
	for _, address := range plan.Source.External() {
		env.Say(env.Stderr, "%s: warning: %s is on another server, at %s:%d, so all instances share it", address.Pos, address, cmp.Or(address.Host, "localhost"), address.Port)
	}
	if !plan.Source.HasWindow() {
		env.Say(env.Stderr, "warning: Stage without a window (usegui 0) ignores real time, so timed motions drive too far; use usegui 1, and xvfb-run to hide the windows")
	}
}

func suggestInstanceCommands(env *cmdutil.Env, plan instances.Config) {
	flags := "--broker " + problem.ShellWord(plan.Network.Brokers[0].URL)
	if plan.Network.HasToken {
		flags += " --token-file " + cmdutil.ShellPath(filepath.Join(plan.Folder, netplan.TokenFile))
	}
	start := filepath.Join(plan.Folder, "start")
	if start == "start" {
		start = "./start"
	}
	env.Say(env.Stderr, `Run everything until Ctrl-C:
  %[1]s
Then, in another terminal, list, watch or record all instances:
  %[2]s status %[3]s
  %[2]s watch true --trigger rising %[3]s
  %[2]s record -o %[4]s %[3]s`, cmdutil.ShellPath(start), problem.ShellWord(env.CommandName()), flags, cmdutil.ShellPath(filepath.Join(plan.Folder, "run.mcap")))
}
