package initcmd

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"callboard/clients/cpp"
	"callboard/clients/js"
	"callboard/clients/python"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/newfiles"
	"callboard/internal/problem"

	"github.com/urfave/cli/v2"
)

// clientLibrary is a library whose source is built into the program.
type clientLibrary struct {
	source   fs.FS
	nextStep func(folder string) string
}

var clientLibraries = map[string]clientLibrary{
	"python":     {source: python.Package, nextStep: installWith("pip")},
	"javascript": {source: js.Package, nextStep: installWith("npm")},
	"cpp":        {source: cpp.Package, nextStep: addToCMake},
}

func installWith(tool string) func(string) string {
	return func(folder string) string {
		return "Install it with: " + tool + " install " + problem.ShellWord(folder)
	}
}

// addToCMake also names a build folder, which CMake requires for a source outside the project.
func addToCMake(folder string) string {
	escaped := strings.NewReplacer(`\`, `\\`, `"`, `\"`, `$`, `\$`).Replace(filepath.ToSlash(folder))
	return `In CMakeLists.txt, call add_subdirectory("` + escaped + `" callboard) and link to callboard::callboard`
}

// Library returns the library command.
func Library(env *cmdutil.Env) cmdutil.Command {
	return cmdutil.Command{
		Name: "library", Summary: "write the Python, JavaScript or C++ client library to a folder", Args: "python|javascript|cpp [DIR]",
		About: `Writes the client library of this version to DIR (default callboard-python,
callboard-javascript or callboard-cpp), and prints the folder's path. Use it from
there with pip, npm or CMake. Files are never overwritten: if one exists with
different content, the command fails and writes nothing.`,
		Examples: []string{
			"callboard library python && pip install ./callboard-python",
			"callboard library javascript && npm install ./callboard-javascript",
			"callboard library cpp vendor/callboard",
		},
		Words: func(before []string) []string {
			if len(before) == 0 {
				return slices.Sorted(maps.Keys(clientLibraries))
			}
			return nil
		},
		Run: env.Action(exportLibrary),
	}
}

func exportLibrary(_ context.Context, env *cmdutil.Env, c *cli.Context) error {
	args, err := cmdutil.Arguments(c, 1, 2, "python, javascript or cpp")
	if err != nil {
		return err
	}
	library, ok := clientLibraries[args[0]]
	if !ok {
		return cmdutil.Usagef("unknown library %q: expected python, javascript or cpp", args[0])
	}
	dir := "callboard-" + args[0]
	if len(args) == 2 {
		dir = args[1]
	}
	if dir == "" {
		return cmdutil.Usagef("DIR is empty; expected the name of a folder")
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
	if _, err := fmt.Fprintln(env.Stdout, path); err != nil {
		return err
	}
	env.Say(env.Stderr, "%s", library.nextStep(path))
	return nil
}
