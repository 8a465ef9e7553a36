package main

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"callboard/clients/js"
	"callboard/clients/python"
	"callboard/cmd/callboard/internal/newfiles"

	"github.com/urfave/cli/v2"
)

// clientLibrary is a library whose source is built into the program.
type clientLibrary struct {
	source  fs.FS
	install string // the command that takes its folder
}

var clientLibraries = map[string]clientLibrary{
	"python":     {source: python.Package, install: "pip install"},
	"javascript": {source: js.Package, install: "npm install"},
}

func (p *program) libraryCommand() command {
	return command{
		name: "library", summary: "write the Python or JavaScript client library to a folder", args: "python|javascript [DIR]",
		about: `Writes the client library of this version to DIR (default callboard-python or
callboard-javascript), and prints the folder's path. Install it from there with pip
or npm. Files are never overwritten: if one exists with different content, the
command fails and writes nothing.`,
		examples: []string{
			"callboard library python && pip install ./callboard-python",
			"callboard library javascript && npm install ./callboard-javascript",
		},
		words: func(before []string) []string {
			if len(before) == 0 {
				return slices.Sorted(maps.Keys(clientLibraries))
			}
			return nil
		},
		run: p.exportLibrary,
	}
}

func (p *program) exportLibrary(_ context.Context, c *cli.Context) error {
	args, err := arguments(c, 1, 2, "python or javascript")
	if err != nil {
		return err
	}
	library, ok := clientLibraries[args[0]]
	if !ok {
		return usagef("unknown library %q: expected python or javascript", args[0])
	}
	dir := "callboard-" + args[0]
	if len(args) == 2 {
		dir = args[1]
	}
	if dir == "" {
		return usagef("DIR is empty; expected the name of a folder")
	}
	files, err := newfiles.Collect(library.source)
	if err != nil {
		return err
	}
	if err := newfiles.Export(dir, files); err != nil {
		return err
	}
	// Without a slash, pip and npm would download somebody else's package of that name.
	path := filepath.Clean(dir)
	if !filepath.IsAbs(path) && path != "." {
		path = "." + string(filepath.Separator) + path
	}
	if _, err := fmt.Fprintln(p.stdout, path); err != nil {
		return err
	}
	p.say(p.stderr, "Install it with: %s %s", library.install, shellWord(path))
	return nil
}
