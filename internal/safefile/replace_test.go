//go:build unix

package safefile

import (
	"os"
	"path/filepath"
	"testing"
)

func expectOnlyFile(t *testing.T, path, content string) {
	t.Helper()
	if got, err := os.ReadFile(path); err != nil || string(got) != content {
		t.Errorf("%s has %q, %v; want %q", path, got, err, content)
	}
	if entries, err := os.ReadDir(filepath.Dir(path)); err != nil || len(entries) != 1 {
		t.Errorf("the folder has %v, %v; want only %s", entries, err, path)
	}
}

func TestReplaceAfterKilledProcess(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"state", ".state.new"} {
		if err := os.WriteFile(name, []byte("old and longer"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := Replace("state", []byte("new")); err != nil {
		t.Fatal(err)
	}
	expectOnlyFile(t, "state", "new")
	if info, err := os.Stat("state"); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("got %v, %v; want the mode 0600", info, err)
	}
}

func TestFailedReplaceLeavesNoDraft(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "state")
	if err := os.Mkdir(path, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := Replace(path, []byte("new")); err == nil {
		t.Error("a directory was replaced")
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 1 {
		t.Errorf("the folder has %v, %v; want only the directory", entries, err)
	}
}
