package initcmd

import (
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"callboard/clients/cpp"
	"callboard/clients/js"
	"callboard/clients/python"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/commands/initcmd/golibrary"
	"callboard/internal/newfiles"
	"callboard/internal/problem"
	"callboard/internal/sorting"

	"github.com/urfave/cli/v2"
)

// clientLibrary is a library whose source is built into the program.
type clientLibrary struct {
	files    func() ([]newfiles.File, error)
	nextStep func(folder string) string
}

var clientLibraries = map[string]clientLibrary{
	"python":     {files: filesOf(python.Package), nextStep: installWith("pip")},
	"javascript": {files: filesOf(js.Package), nextStep: installWith("npm")},
	"cpp":        {files: filesOf(cpp.Package), nextStep: addToCMake},
	"go":         {files: golibrary.Files, nextStep: addToGoModule},
}

func filesOf(source fs.FS) func() ([]newfiles.File, error) {
	return func() ([]newfiles.File, error) { return newfiles.Collect(source) }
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

func addToGoModule(folder string) string {
	return "Add it to your module with: go mod edit -replace callboard=" + problem.ShellWord(folder) + " && go get callboard/clients/go"
}

// Library returns the library command.
func Library(env *cmdutil.Env) cmdutil.Command {
	return cmdutil.Command{
		Name: "library", Summary: "write the Python, JavaScript, Go or C++ client library to a folder", Args: "python|javascript|go|cpp [DIR]",
		About: `Writes the client library of this version to DIR (default callboard-LANGUAGE),
and prints the folder's path and how to use it with pip, npm, go or CMake. Files
are never overwritten: if one exists with different content, the command fails
and writes nothing. To upgrade, delete the folder first.`,
		Examples: []string{
			"callboard library python && pip install ./callboard-python",
			"callboard library javascript && npm install ./callboard-javascript",
			"callboard library go",
			"callboard library cpp third_party/callboard",
		},
		Words: func(before []string) []string {
			if len(before) == 0 {
				return sorting.Keys(clientLibraries)
			}
			return nil
		},
		Run: env.Action(exportLibrary),
	}
}

func exportLibrary(_ context.Context, env *cmdutil.Env, c *cli.Context) error {
	args, err := cmdutil.Arguments(c, 1, 2, "python, javascript, go or cpp")
	if err != nil {
		return err
	}
	library, ok := clientLibraries[args[0]]
	if !ok {
		return cmdutil.Usagef("unknown library %q: expected python, javascript, go or cpp", args[0])
	}
	dir := "callboard-" + args[0]
	if len(args) == 2 {
		dir = args[1]
	}
	if dir == "" {
		return cmdutil.Usagef("DIR is empty; expected the name of a folder")
	}
	files, err := library.files()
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
