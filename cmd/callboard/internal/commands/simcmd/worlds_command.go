package simcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scenarios/bundled"
	"callboard/worlds"

	"github.com/urfave/cli/v2"
)

// Worlds returns the worlds command.
func Worlds(env *cmdutil.Env) cmdutil.Command {
	asJSON := func() []cli.Flag {
		return []cli.Flag{&cli.BoolFlag{Name: "json", Usage: "list one JSON object per world: name, robots, description, files, zones"}}
	}
	return cmdutil.Command{
		Name: "worlds", Summary: "list or export the bundled worlds", Args: "[list|export]",
		About: `Lists the worlds that are built into the program. Every command that takes a world
file also accepts these names, unless a file has that name. Export a world to edit
it, or to run it in Stage.`,
		Examples: []string{"callboard worlds", "callboard worlds --json", "callboard worlds export office my-office"},
		Flags:    asJSON(),
		Run: func(ctx context.Context, c *cli.Context) error {
			if c.NArg() > 0 {
				return cmdutil.Usagef("%q is unknown; expected list or export", c.Args().First())
			}
			return listWorlds(ctx, env, c)
		},
		Subcommands: []cmdutil.Command{{
			Name: "list", Parent: "worlds", Summary: "list the bundled worlds", Run: env.Action(listWorlds), Flags: asJSON(),
			About:    `Prints the name, number of robots and description of each bundled world.`,
			Examples: []string{"callboard worlds list --json"},
		}, {
			Name: "export", Parent: "worlds", Summary: "write a bundled world's files to a directory", Args: "NAME [DIR]", Run: env.Action(exportWorld),
			About: `Writes a world with its includes, bitmaps and configurations to DIR (default the
current directory), and prints their paths. Files are never overwritten: if one
exists with different content, the command fails and writes nothing.

Each world comes with NAME.cfg, which runs it in Player/Stage: player NAME.cfg.`,
			Examples: []string{"callboard worlds export office my-office", "callboard worlds export cave && callboard sim cave.cfg"},
			Words: func(before []string) []string {
				if len(before) == 0 {
					return worlds.Names()
				}
				return nil
			},
		}},
	}
}

func listWorlds(_ context.Context, env *cmdutil.Env, c *cli.Context) error {
	if _, err := cmdutil.Arguments(c, 0, 0, ""); err != nil {
		return err
	}
	t := &cmdutil.Table{Headings: []string{"NAME", "ROBOTS", "DESCRIPTION"}, Right: cmdutil.Numbers(1)}
	for _, name := range worlds.Names() {
		bundle, _ := worlds.Lookup(name)
		s, err := bundled.Summarize(bundle)
		if err == nil && c.Bool("json") {
			err = json.NewEncoder(env.Stdout).Encode(s)
		}
		if err != nil {
			return err
		}
		t.Add(s.Name, strconv.Itoa(s.Robots), s.Description)
	}
	if !c.Bool("json") {
		env.PrintTable(t)
	}
	return nil
}

func exportWorld(_ context.Context, env *cmdutil.Env, c *cli.Context) error {
	args, err := cmdutil.Arguments(c, 1, 2, "NAME")
	if err != nil {
		return err
	}
	bundle, ok := worlds.Lookup(args[0])
	if !ok {
		return cmdutil.Usagef("unknown world %q: expected one of %s", args[0], strings.Join(worlds.Names(), ", "))
	}
	dir := "."
	if len(args) == 2 {
		dir = args[1]
	}
	paths, err := bundled.Export(bundle, dir)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(env.Stdout, strings.Join(paths, "\n"))
	return err
}
