package cmdconfig

import (
	"slices"
	"strings"
	"testing"
)

func TestSplitPlayerCfg(t *testing.T) {
	exists := func(file string) bool {
		return slices.Contains([]string{"c.cfg", "x=c.cfg", "c.cfg@2", "me@lab/c.cfg"}, file)
	}
	for text, want := range map[string][3]string{
		"c.cfg":             {"", "c.cfg", ""},
		"a=c.cfg":           {"a-", "c.cfg", ""},
		"c.cfg@lab:7000":    {"", "c.cfg", "lab:7000"},
		"a=c.cfg@lab:7000":  {"a-", "c.cfg", "lab:7000"},
		"x=c.cfg":           {"", "x=c.cfg", ""},
		"c.cfg@2":           {"", "c.cfg@2", ""},
		"a=x=c.cfg@lab":     {"a-", "x=c.cfg", "lab"},
		"a=me@lab/c.cfg":    {"a-", "me@lab/c.cfg", ""},
		"a=missing.cfg@lab": {"a-", "missing.cfg", "lab"},
	} {
		p, complete := splitPlayerCfg(text, exists)
		if got := [3]string{p.Prefix, p.CFG, p.Address}; got != want || !complete {
			t.Errorf("%s: got %q, %v; want %q", text, got, complete, want)
		}
	}
}

// FuzzSplitPlayerCfg checks that no part of an accepted value is dropped.
func FuzzSplitPlayerCfg(f *testing.F) {
	for _, seed := range []string{"a=c.cfg@lab:1", "=c.cfg", "c.cfg@", "a=@b", "a@b=c"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		p, complete := splitPlayerCfg(text, func(file string) bool { return file == "c.cfg" })
		joined := p.CFG
		if name := strings.TrimSuffix(p.Prefix, "-"); name != "" {
			joined = name + "=" + joined
		}
		if p.Address != "" {
			joined += "@" + p.Address
		}
		if complete && joined != text {
			t.Errorf("%q was read as %q", text, joined)
		}
	})
}
