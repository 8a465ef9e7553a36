package main

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"callboard/cmd/callboard/internal/bundled"
	"callboard/worlds"

	"github.com/urfave/cli/v2"
)

func (p *program) worldsCommand() command {
	asJSON := func() []cli.Flag {
		return []cli.Flag{&cli.BoolFlag{Name: "json", Usage: "list one JSON object per world: name, robots, description, files, zones"}}
	}
	return command{
		name: "worlds", summary: "list or export the bundled worlds", args: "[list|export]",
		about: `Lists the worlds that are built into the program. Every command that takes a world
file also accepts these names, unless a file has that name. Export a world to edit
it, or to run it in Stage.`,
		examples: []string{"callboard worlds", "callboard worlds --json", "callboard worlds export office my-office"},
		flags:    asJSON(),
		run: func(ctx context.Context, c *cli.Context) error {
			if c.NArg() > 0 {
				return usagef("%q is unknown; expected list or export", c.Args().First())
			}
			return p.listWorlds(ctx, c)
		},
		subcommands: []command{{
			name: "list", parent: "worlds", summary: "list the bundled worlds", run: p.listWorlds, flags: asJSON(),
			about:    `Prints the name, number of robots and description of each bundled world.`,
			examples: []string{"callboard worlds list --json"},
		}, {
			name: "export", parent: "worlds", summary: "write a bundled world's files to a directory", args: "NAME [DIR]", run: p.exportWorld,
			about: `Writes a world with its includes, bitmaps and configurations to DIR (default the
current directory), and prints their paths. Files are never overwritten: if one
exists with different content, the command fails and writes nothing.

Each world comes with NAME.cfg, which runs it in Player/Stage: player NAME.cfg.`,
			examples: []string{"callboard worlds export office my-office", "callboard worlds export cave && callboard sim cave.cfg"},
			words: func(before []string) []string {
				if len(before) == 0 {
					return worlds.Names()
				}
				return nil
			},
		}},
	}
}

func (p *program) listWorlds(_ context.Context, c *cli.Context) error {
	if _, err := arguments(c, 0, 0, ""); err != nil {
		return err
	}
	t := &table{headings: []string{"NAME", "ROBOTS", "DESCRIPTION"}, right: numbers(1)}
	for _, name := range worlds.Names() {
		bundle, _ := worlds.Lookup(name)
		s, err := bundled.Summarize(bundle)
		if err == nil && c.Bool("json") {
			err = json.NewEncoder(p.stdout).Encode(s)
		}
		if err != nil {
			return err
		}
		t.add(s.Name, strconv.Itoa(s.Robots), s.Description)
	}
	if !c.Bool("json") {
		p.printTable(t)
	}
	return nil
}

func (p *program) exportWorld(_ context.Context, c *cli.Context) error {
	args, err := arguments(c, 1, 2, "NAME")
	if err != nil {
		return err
	}
	bundle, ok := worlds.Lookup(args[0])
	if !ok {
		return usagef("unknown world %q: expected one of %s", args[0], strings.Join(worlds.Names(), ", "))
	}
	dir := "."
	if len(args) == 2 {
		dir = args[1]
	}
	paths, err := bundled.Export(bundle, dir)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(p.stdout, strings.Join(paths, "\n"))
	return err
}
