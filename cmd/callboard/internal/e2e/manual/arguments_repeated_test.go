package manual

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/commands/cmdline"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/program"

	"github.com/urfave/cli/v2"
)

// Each flag of each command either keeps both values, as its help says, or warns.
func TestNoRepeatedFlagIsDroppedSilently(t *testing.T) {
	app := program.NewApp(&cmdutil.Env{})
	warningsOf := func(path []string, flags ...string) []string {
		arranged, err := cmdline.ArrangeAll(app, slices.Concat(path, flags))
		if err != nil {
			t.Fatal(err)
		}
		return cmdline.OverriddenFlags(app, arranged)
	}
	var visit func(parent []string, commands []*cli.Command)
	visit = func(parent []string, commands []*cli.Command) {
		for _, command := range commands {
			path := append(slices.Clone(parent), command.Name)
			visit(path, command.Subcommands)
			for _, flag := range command.Flags {
				name := "--" + flag.Names()[0]
				usage := flag.(cli.DocGenerationFlag).GetUsage()
				repeatable := regexp.MustCompile(`repeat(able| to| for)`).MatchString(usage)
				warnings := warningsOf(path, name+"=0", name+"=1")
				warned := len(warnings) == 1 && strings.HasSuffix(warnings[0], `using "1" and ignoring "0"`)
				if warned == repeatable {
					t.Errorf("%s %s (%s): warnings %q", path, name, usage, warnings)
				}
				if warnings := warningsOf(path, name+"=1", name+"=1"); warnings != nil {
					t.Errorf("equal values: %q", warnings)
				}
			}
		}
	}
	visit(nil, app.Commands)
}
