//go:build linux

package manual

import (
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// rareShare is the largest share of readings that a rare condition may match.
const rareShare = 0.05

// checkBlock runs a block as written, and once more for each of its "without" directives.
func (r *reader) checkBlock(t *testing.T, b manualBlock) {
	var contrasts []string
	for _, directive := range b.directives["without"] {
		cause, pattern, found := strings.Cut(directive, " => ")
		if !found || !strings.Contains(b.text, cause) {
			t.Fatalf("without: %s: applies to no command", directive)
		}
		contrasts = append(contrasts, pattern)
		t.Run("without", func(t *testing.T) { r.runWithout(t, b, cause, pattern) })
	}
	for _, world := range b.directives["rare"] {
		r.checkRare(t, b, world)
	}
	output := r.runBlock(t, b)
	for _, pattern := range contrasts {
		if slices.ContainsFunc(output, regexp.MustCompile(pattern).MatchString) {
			t.Errorf("no contrast: the unchanged example prints %q too:\n%s", pattern, strings.Join(output, "\n"))
		}
	}
}

// runWithout deletes cause from a block, and runs the rest in a copy of the folder.
// The last command must print pattern, and may exit with any status.
func (r *reader) runWithout(t *testing.T, b manualBlock, cause, pattern string) {
	other := newReader(t)
	if err := os.CopyFS(other.folder, os.DirFS(r.folder)); err != nil {
		t.Fatal(err)
	}
	commands := splitCommands(t, strings.ReplaceAll(b.text, cause, ""))
	last := len(commands) - 1
	other.runBlock(t, manualBlock{
		text:       strings.Join(commands[:last], "\n"),
		directives: map[string][]string{"given": b.directives["given"]},
	})
	other.begin(t, commands[last]).says(pattern)
}

// checkRare measures how often the condition of a block's watch holds for wandering robots.
func (r *reader) checkRare(t *testing.T, b manualBlock, world string) {
	condition := regexp.MustCompile(`callboard watch ('.*?')`).FindStringSubmatch(b.text)
	if condition == nil {
		t.Fatal("rare: the block has no watch command")
	}
	run := r.begin(t, "callboard run "+world+" --wander --duration 20 --measure holds="+condition[1])
	run.ends(true)
	output := strings.Join(run.said, "\n")
	// The columns are seed, outcome, digest, minimum and mean.
	row := regexp.MustCompile(`(?m)^1 +pass +\w+ +\S+ +(\S+)`).FindStringSubmatch(output)
	if row == nil {
		t.Fatalf("no measure in:\n%s", output)
	}
	share, err := strconv.ParseFloat(row[1], 64)
	if err != nil || share == 0 || share > rareShare {
		t.Errorf("%s holds for a share of %s of the readings; want above 0 and at most %g", condition[1], row[1], rareShare)
	}
}

// mustFail reports whether a "fails" directive applies to a command.
func (b manualBlock) mustFail(t *testing.T, command string) bool {
	return slices.ContainsFunc(b.directives["fails"], func(text string) bool {
		if !strings.Contains(b.text, text) {
			t.Fatalf("fails: %s: applies to no command", text)
		}
		return strings.Contains(command, text)
	})
}
