package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// widen puts a NUL byte between the characters of ASCII text, as UTF-16 does.
func widen(s string) string { return strings.Join(strings.Split(s, ""), "\x00") }

// loadWithSecret loads a configuration that is beside the file a.secret, and returns its problems as lines.
func loadWithSecret(t *testing.T, configuration, secret string) (*Config, string) {
	t.Helper()
	dir := t.TempDir()
	for file, text := range map[string]string{"a.toml": configuration, "a.secret": secret} {
		if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c, problems := Load(filepath.Join(dir, "a.toml"), nil)
	return c, strings.Join(append(problems.Lines(false), problems.Lines(true)...), "\n")
}

func TestUndecodableFilesAreRefused(t *testing.T) {
	const configuration = "[[token]]\nname = 'lab'\nsecret_file = 'a.secret'\n"
	const secret = "0123456789abcdef0123456789abcdef"
	for _, c := range []struct{ configuration, secret, want string }{
		{widen(configuration), secret, "a.toml:1:2: found a NUL byte"},
		{"\ufeff\ufeff" + configuration, secret, "a.toml:1:1: found a second byte order mark"},
		{configuration, widen(secret), "a.secret:1:2: found a NUL byte"},
		{configuration, "\xff\xfe" + widen(secret), "a.secret:1:32: found an invalid UTF-16 character"},
	} {
		if _, problems := loadWithSecret(t, c.configuration, c.secret); !strings.Contains(problems, c.want) {
			t.Errorf("got %q, want %s", problems, c.want)
		}
	}
}

func TestNetworkKeyIsNotDecoded(t *testing.T) {
	const random = "\x9c\x41\x00\xe2\x55\x10\xb3\x7a\x21\x8f\xc4\x66\x02\x39\x00\xd8"
	for _, mark := range []string{"", "\ufeff", "\xff\xfe", "\xfe\xff"} {
		c, problems := loadWithSecret(t, "[adhoc]\nnetwork = 'field'\nkey_file = 'a.secret'\n", mark+random)
		if string(c.Adhoc.Key) != mark+random {
			t.Errorf("the key is %q, want %q", c.Adhoc.Key, mark+random)
		}
		if warned := strings.Contains(problems, "starts with a byte order mark"); warned != (mark != "") {
			t.Errorf("mark %q: the problems are %q", mark, problems)
		}
	}
}

func TestWindowsEncodings(t *testing.T) {
	const secret = "0123456789abcdef0123456789abcdef"
	for name, encode := range map[string]func(string) string{
		"BOM":      func(s string) string { return "\ufeff" + s },
		"UTF-16LE": func(s string) string { return "\xff\xfe" + widen(s) + "\x00" },
		"UTF-16BE": func(s string) string { return "\xfe\xff\x00" + widen(s) },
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
