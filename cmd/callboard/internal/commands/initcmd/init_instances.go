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
	"callboard/player/playercfg"

	"github.com/urfave/cli/v2"
)

// initInstances writes the folder of --instances.
func initInstances(env *cmdutil.Env, c *cli.Context, args []string) error {
	plan, err := instanceFlags(c, args)
	if err != nil {
		return err
	}
	read, err := readVariants(env, c, plan)
	if err != nil {
		return err
	}
	plan.Variants = read.all
	layout, err := instances.New(plan)
	if err != nil {
		return cmdutil.Usagef("%v", err)
	}
	brokerFiles, err := plan.Network.Files(time.Now())
	if err != nil {
		return err
	}
	files, err := layout.PlayerFiles()
	if err != nil {
		return err
	}
	files = append(files, brokerFiles...)
	files = append(files, layout.Script(absoluteCommand(env.CommandName()), problem.ShellWord))
	for _, file := range files {
		path := filepath.Join(plan.Folder, file.Name)
		if read.hasRead(path) {
			return fmt.Errorf("%s would be replaced by its own copy; choose another folder", path)
		}
	}
	if err := writeFolder(env, c, plan.Folder, files); err != nil {
		return err
	}
	describeInstances(env, plan, layout, read.first)
	_ = env.Problems(env.Fresh(read.unseeded)) // only warnings
	suggestInstanceCommands(env, plan)
	return nil
}

// instanceFlags reads the folder and all flags but --player-cfg and --vary.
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
		return plan, cmdutil.Usagef("--brokers %q: expected a number with --instances, because the start script runs everything on this machine; "+
			"for several hosts, leave out --brokers here, and then run init DIR --brokers HOST,HOST with a --player-cfg NAME=FILE for each instance", c.String("brokers"))
	}
	network, err := netplan.NewLocal(brokers, c.String("listen"))
	if err != nil {
		return plan, cmdutil.Usagef("%v", err)
	}
	return instances.Config{Folder: args[0], Count: cmdconfig.InstanceCount(c), FirstPort: firstPort, Gateway: c.String("gateway"), Network: network}, nil
}

// describeInstances prints the names and ports. first is the configuration of the first instance.
func describeInstances(env *cmdutil.Env, plan instances.Config, layout *instances.Layout, first *config.Config) {
	count := phrase.Plural(len(layout.Instances), "instance")
	if len(plan.Variants) == 1 {
		count += " with " + phrase.Plural(plan.Variants[0].Robots, "robot") + " each"
	}
	env.Say(env.Stderr, "\n%s. The first has the world %s and the robot %s.", count, first.Players[0].World, first.RobotNames()[0])
	for copies := range slices.Chunk(layout.Instances, plan.Count) {
		if parameters := copies[0].Source.Parameters; len(parameters) > 0 {
			env.Say(env.Stderr, "  %s: %s, with %s", nameRange(copies), scenario.FormatValues(parameters), phrase.Plural(copies[0].Robots, "robot"))
		}
	}
	for i, share := range layout.Shares {
		broker := plan.Network.Brokers[i]
		line := fmt.Sprintf("  %s at %s reads %s, from Player port %d", broker.ID, broker.URL, nameRange(share.Instances), share.Instances[0].Ports.First)
		if share.Gateway.First != 0 {
			line += "; its gateway has " + share.Gateway.String()
		}
		env.Say(env.Stderr, "%s", line)
	}
	warned := map[playercfg.Address]bool{}
	for _, variant := range plan.Variants {
		for _, address := range variant.Source.External() {
			if !warned[address] {
				env.Say(env.Stderr, "%s: warning: %s is on another server, at %s:%d, so all instances share it", address.Pos, address, cmp.Or(address.Host, "localhost"), address.Port)
			}
			warned[address] = true
		}
	}
	if slices.ContainsFunc(plan.Variants, func(v instances.Variant) bool { return !v.Source.HasWindow() }) {
		env.Say(env.Stderr, "warning: Stage without a window (usegui 0) ignores real time, so commands arrive many steps late; use usegui 1, and xvfb-run to hide the windows")
	}
}

// nameRange returns text such as "i1 to i4".
func nameRange(all []instances.Instance) string {
	return strings.Join(slices.Compact([]string{all[0].Name, all[len(all)-1].Name}), " to ")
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
