package compat

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"callboard/internal/testing/systemtest"
)

// matches returns the first group of each match of a multi-line pattern.
func matches(pattern, text string) (groups []string) {
	for _, m := range regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(text, -1) {
		groups = append(groups, m[1])
	}
	return groups
}

// run returns the output lines of a program that must succeed.
func run(t *testing.T, name string, args ...string) []string {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return strings.Split(strings.TrimSpace(string(out)), "\n")
}

func TestBinary(t *testing.T) {
	systemtest.Require(t)
	if runtime.GOOS != "linux" {
		t.Skip("builds and runs the binary, on Linux")
	}
	binaries := map[string]string{root: systemtest.Callboard(t)}
	if *release != "" {
		binaries[*release] = filepath.Join(t.TempDir(), "callboard")
		run(t, "go", "build", "-C", *release, "-ldflags=-s -w", "-o", binaries[*release], "./cmd/callboard")
	}
	for name, list := range map[string]func(*testing.T, string) []string{
		"flags":   func(t *testing.T, tree string) []string { return flags(t, binaries[tree]) },
		"keys":    func(t *testing.T, tree string) []string { return keys(t, binaries[tree], "", "%s") },
		"routes":  func(t *testing.T, tree string) []string { return routes(t, binaries[tree]) },
		"metrics": func(t *testing.T, tree string) []string { return metrics(t, binaries[tree], tree) },
	} {
		t.Run(name, func(t *testing.T) { keeps(t, name+".txt", list) })
	}
}

// flags lists a command, its subcommands and their flags, as the help shows them.
func flags(t *testing.T, binary string, command ...string) []string {
	out, err := exec.CommandContext(t.Context(), binary, slices.Concat([]string{"help"}, command)...).Output()
	help, name := string(out), strings.TrimSpace("callboard "+strings.Join(command, " "))
	if err != nil || !strings.HasPrefix(help, name+" - ") {
		return nil // the word is not a command
	}
	list := []string{name}
	about, options, _ := strings.Cut(help, "\nFlags:\n")
	for _, spellings := range matches(`^  (--\S+(?: \S+)??, -\w\b|--[\w-]+)`, options) {
		for _, flag := range matches(`(?:^| )(-[\w-]+)`, spellings) {
			if flag != "--help" && flag != "-h" {
				list = append(list, name+" "+flag)
			}
		}
	}
	about, _, _ = strings.Cut(about, "\nExamples:\n")
	for _, words := range matches(`^(?: |Usage: `+name+`) ([a-z][a-z|-]*)`, about) {
		for word := range strings.SplitSeq(words, "|") {
			list = append(list, flags(t, binary, append(slices.Clone(command), word)...)...)
		}
	}
	return list
}

// keys lists the configuration keys of the table at %s in document. It reads them from
// the errors of callboard check: an unknown key reveals the known ones, and a date, which
// no key accepts, reveals a key's type.
func keys(t *testing.T, binary, prefix, document string) (list []string) {
	const unknown = "zzzzzzzz"
	file := filepath.Join(t.TempDir(), "broker.toml")
	probe := func(key, pattern string) string {
		check(t, os.WriteFile(file, fmt.Appendf(nil, document, key+" = 2000-01-01"), 0o600))
		out, _ := exec.CommandContext(t.Context(), binary, "check", file).CombinedOutput() // always fails
		return strings.Join(matches(`\b`+key+": "+pattern, string(out)), "")
	}
	known := strings.Fields(strings.NewReplacer(",", "", " or ", " ").Replace(probe(unknown, `unknown key; expected one of (.*)`)))
	if len(known) == 0 {
		known = []string{"NAME"} // the user chooses the keys
	}
	for _, key := range known {
		kind := probe(key, `is a date.*?; expected an? (array of tables|table|array|string|number|integer)`)
		list = append(list, strings.TrimSpace(prefix+key+" "+kind))
		if value := map[string]string{"table": "{%s}", "array of tables": "[{%s}]"}[kind]; value != "" {
			list = append(list, keys(t, binary, prefix+key+".", fmt.Sprintf(document, key+" = "+value))...)
		}
	}
	return list
}

// metrics lists the types and labels in the metric reference, which TestReference in
// e2e/manual keeps current, and the runtime metrics of a running broker.
func metrics(t *testing.T, binary, tree string) (list []string) {
	row := regexp.MustCompile("(?m)^\\| `(\\w+)` \\| (\\w+) \\| (.*?) \\|")
	for _, m := range row.FindAllStringSubmatch(read(t, tree, "docs/reference/metrics.md"), -1) {
		list = append(list, m[1]+" "+m[2])
		for _, label := range matches(`(\w+)`, m[3]) {
			list = append(list, m[1]+"{"+label+"}")
		}
	}
	_, scrape := request(t, "GET", start(t, binary, "serve")+"/metrics")
	kernelDependent := regexp.MustCompile(`^process_(cgroup|pressure|io|\w+_memory_(anon|file|shared|peak))_`)
	return append(list, slices.DeleteFunc(matches(`^((?:go|process)_\w+)`, scrape), kernelDependent.MatchString)...)
}
