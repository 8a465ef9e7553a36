package manual

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/commands/helpcmd"
	"callboard/cmd/callboard/internal/testing/commandtest"
)

// The output of help config, and the example and the keys of help rules, pass callboard check.
func TestHelpTopicsAreValid(t *testing.T) {
	_, configuration, _ := commandtest.RunProgram(t.Context(), "help", "config")
	_, rules, _ := commandtest.RunProgram(t.Context(), "help", "rules")
	_, ruleKeys, _ := strings.Cut(rules, helpcmd.RulesUsage)
	for _, c := range []struct{ name, text, want string }{
		{"configuration", configuration, "\n#[pool]\n"},
		{"example", helpcmd.ExampleRule, "[[rule]]"},
		{"keys", ruleKeys, "\n  record.keep = "},
	} {
		if !strings.Contains(c.text, c.want) {
			t.Errorf("%s lacks %q:\n%s", c.name, c.want, c.text)
		}
		file := filepath.Join(t.TempDir(), c.name+".toml")
		if err := os.WriteFile(file, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if code, stdout, stderr := commandtest.RunProgram(t.Context(), "check", file); code != cmdutil.ExitOK || strings.Contains(stdout+stderr, "warning: ") {
			t.Errorf("%s: status %d: %s%s", c.name, code, stdout, stderr)
		}
	}
}

func TestHelpTopicsAreOffered(t *testing.T) {
	for _, c := range []struct{ command, want string }{
		{"completion bash -- help ru", "\nrules\n"},
		{"completion bash -- help con", "\nconfig\n"},
		{"help", "callboard help rules"},
		{"help", "callboard help config"},
		{"help --man", ".SH RULES\n.nf\nA rule is"},
		{"help --man", ".SH CONFIGURATION\n.nf\n# Callboard configuration"},
	} {
		if _, stdout, _ := commandtest.RunProgram(t.Context(), strings.Fields(c.command)...); !strings.Contains(stdout, c.want) {
			t.Errorf("callboard %s does not print %q", c.command, c.want)
		}
	}
}
