package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/commands/helpcmd"
	"callboard/cmd/callboard/internal/program"
	"callboard/cmd/callboard/internal/scenarios/bundled"
	"callboard/worlds"

	"github.com/google/go-cmp/cmp"
)

var runTogether = regexp.MustCompile(`(?m)^  --[\w-]+ [A-Z:]+[a-z].*`)

// The help of every command is as in testdata/help; CALLBOARD_UPDATE=1 writes
// it anew. It has an example that begins with the command, and no long lines.
func TestHelp(t *testing.T) {
	env := &cmdutil.Env{Getenv: os.Getenv}
	texts := map[string]string{"callboard": helpcmd.AppHelp(program.Commands(env))}
	var add func(list []cmdutil.Command)
	add = func(list []cmdutil.Command) {
		for _, c := range list {
			text := c.Help()
			if c.Name != "bench" && c.Parent == "" { // workloads come and go
				texts[c.FullName()] = text
			}
			_, examples, _ := strings.Cut(text, "\nExamples:\n")
			if !strings.Contains(examples, "  callboard "+c.FullName()) {
				t.Errorf("%s: the help has no example", c.FullName())
			}
			for line := range strings.Lines(text) {
				if utf8.RuneCountInString(line) > 96 && !strings.HasPrefix(line, "  callboard") {
					t.Errorf("%s: a line of %d characters: %s", c.FullName(), utf8.RuneCountInString(line), line)
				}
			}
			if run := runTogether.FindString(text); run != "" {
				t.Errorf("%s: no space between a flag and what it is for: %s", c.FullName(), run)
			}
			add(c.Subcommands)
		}
	}
	add(program.Commands(env))
	for name, text := range texts {
		golden := filepath.Join("testdata", "help", strings.ReplaceAll(name, " ", "-")+".txt")
		if os.Getenv("CALLBOARD_UPDATE") != "" {
			if err := os.WriteFile(golden, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(golden)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(string(want), text); diff != "" {
			t.Errorf("%s (CALLBOARD_UPDATE=1 takes it): %s", golden, diff)
		}
	}
}

func TestHelpTemplate(t *testing.T) {
	if got := cmdutil.Template("a {{b}} c"); got != `a {{"{{"}}b{{"}}"}} c` {
		t.Error(got)
	}
}

// TestExamplesHaveTheirFiles: worlds and Player configurations that the help's examples
// read are exported by the same example, so that it works outside a checkout.
func TestExamplesHaveTheirFiles(t *testing.T) {
	env := &cmdutil.Env{Getenv: os.Getenv}
	file := regexp.MustCompile(`[\w./-]+\.(?:world|cfg)\b`)
	export := regexp.MustCompile(`^callboard worlds export (\w+) && `)
	written := regexp.MustCompile(`callboard init \w+\.cfg`)
	var look func(list []cmdutil.Command)
	look = func(list []cmdutil.Command) {
		for _, c := range list {
			for _, example := range c.Examples {
				dir := t.TempDir()
				if m := export.FindStringSubmatch(example); m != nil {
					bundle, _ := worlds.Lookup(m[1])
					if _, err := bundled.Export(bundle, dir); err != nil {
						t.Errorf("%q: %v", example, err)
					}
				}
				for _, name := range file.FindAllString(written.ReplaceAllString(example, ""), -1) {
					if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
						t.Errorf("%s: %q reads %s, which does not exist", c.FullName(), example, name)
					}
				}
			}
			look(c.Subcommands)
		}
	}
	look(program.Commands(env))
}
