package cmdutil

import (
	"os"
	"path/filepath"
	"testing"
)

func TestNearFile(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"cave.world", "cave.world.old", "office.cfg"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]string{"cve.world": "cave.world", "office": "office.cfg", "lab.log": "", "": ""} {
		if want != "" {
			want = dir + "/" + want
		}
		if got := nearFile(dir + "/" + name); got != want {
			t.Errorf("%s: %q, expected %q", name, got, want)
		}
	}
	if got := nearFile(dir + "/no/cave.world"); got != "" {
		t.Error(got)
	}
}
