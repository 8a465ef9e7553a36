//go:build linux

package conformance

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/drive/pilot"
	"callboard/bridge/robots"
	"callboard/subscribe/protocol"
)

// TestCommandNames checks that the type checkers know exactly the broker's commands.
func TestCommandNames(t *testing.T) {
	var want []string
	for _, usage := range robots.CommandNames() {
		name, _ := firstWord(usage)
		want = append(want, name)
	}
	slices.Sort(want)
	for _, file := range []string{"../python/callboard/names.py", "../js/callboard.d.ts"} {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		declaration := regexp.MustCompile(`type CommandName =[^;\]]+`).Find(source)
		var got []string
		for _, quoted := range regexp.MustCompile(`"\w+"`).FindAll(declaration, -1) {
			if name := strings.Trim(string(quoted), `"`); !isAlias(name) {
				got = append(got, name)
			}
		}
		slices.Sort(got)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: CommandName (-broker +library):\n%s", file, diff)
		}
	}
}

// isAlias reports whether the broker accepts a name for a command of another name.
func isAlias(name string) bool {
	args := []any{1.0, 1.0, 1.0}
	for count := range len(args) + 1 {
		if canonical, _, err := pilot.ParseCommand(protocol.Command{Name: name, Args: args[:count]}); err == nil {
			return canonical != name
		}
	}
	return false
}
