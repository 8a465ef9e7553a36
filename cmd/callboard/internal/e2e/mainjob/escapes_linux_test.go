package mainjob

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
)

// Foreign text is escaped on terminals and in pipes, and the program's own sequences are not.
func TestForeignTextIsEscaped(t *testing.T) {
	const (
		foreign = "x\x1b]0;\a\u009b\u202e"
		escaped = `x\x1b]0;\x07\u009b\u202e`
	)
	broker := commandtest.NewBroker(t)
	commandtest.StartWorker(t, broker, "echo", "--client", "c\u202e", "--", "cat")
	commandtest.StartWorker(t, broker, "fail\u009b", "--", "sh", "-c", "cat >&2; exit 1")
	log := filepath.Join(t.TempDir(), foreign+".log")
	if err := os.WriteFile(log, []byte("## Player version 3.0.2\n## File version 0.3.0\n1.0 16777343 6665 position2d 00 001 001 0 0 0 0 0 0 0\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args         []string
		want         string
		terminalOnly bool
	}{
		{[]string{"request", "echo", foreign}, escaped, true},
		{[]string{"request", "echo", "\xff\a"}, "binary (2 bytes)", true},
		{[]string{"request", "fail\u009b", foreign}, escaped, false},
		{[]string{"status"}, `fail\u009b`, false},
		{[]string{"status", "--json"}, `fail\u009b`, false},
		{[]string{"top", "--count", "1"}, `c\u202e`, false},
		{[]string{"watch", "laser.min > 0", "--count", "1", "--select", "'\u202e'"}, `'\u202e'=`, false},
		{[]string{"check", log}, escaped, false},
		{[]string{"query", foreign + "=" + log, "true"}, escaped, false},
		{[]string{"query", foreign + "=" + log, "true", "--summary"}, escaped, false},
		{[]string{"query", foreign + "=" + log, "--never", "true"}, escaped, false},
	} {
		if c.args[0] != "check" && c.args[0] != "query" {
			c.args = append(c.args, "--broker", broker)
		}
		check := func(out []byte, _ error) {
			text := string(out)
			if !strings.Contains(text, c.want) || strings.ContainsAny(text, "\a\u009b\u202e") || strings.Contains(text, `\x1b[`) {
				t.Errorf("%q printed %q, want %s", c.args, text, c.want)
			}
		}
		terminal, cmd := onTerminal(t, 200, 100, c.args...)
		check(readUntilExit(terminal, cmd))
		if !c.terminalOnly {
			check(exec.Command("callboard", c.args...).CombinedOutput())
		}
	}
}
