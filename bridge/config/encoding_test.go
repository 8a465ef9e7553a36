package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestWindowsEncodings(t *testing.T) {
	const secret = "0123456789abcdef0123456789abcdef"
	for name, encode := range map[string]func(string) string{
		"BOM":    func(s string) string { return "\ufeff" + s },
		"UTF-16": func(s string) string { return "\xff\xfe" + strings.Join(strings.Split(s, ""), "\x00") + "\x00" },
	} {
		dir := t.TempDir()
		for file, text := range map[string]string{
			"a.toml":  "[[token]]\r\nname = 'lab'\r\nsecret_file = 'a.token'\r\n",
			"a.token": secret + "\r\n",
		} {
			if err := os.WriteFile(filepath.Join(dir, file), []byte(encode(text)), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		c, problems := Load(filepath.Join(dir, "a.toml"), nil)
		if len(problems) != 0 || len(c.Tokens) != 1 || c.Tokens[0].Secret != secret {
			t.Errorf("%s: tokens %q, problems %v; want the secret %s", name, c.Tokens, problems, secret)
		}
	}
}
