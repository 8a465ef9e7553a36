//go:build unix

package bench

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFindProgram(t *testing.T) {
	here, bin := t.TempDir(), t.TempDir()
	for _, file := range []string{here + "/both", here + "/local", bin + "/both"} {
		if err := os.WriteFile(file, nil, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(here)
	t.Setenv("PATH", bin)
	for name, want := range map[string]string{
		"both": bin + "/both", "./both": here + "/both", "local": here + "/local", bin + "/both": bin + "/both",
		"../" + filepath.Base(bin) + "/both": bin + "/both",
	} {
		found, err := findProgram("stage", name)
		if got, _ := filepath.Abs(found); got != want || err != nil {
			t.Errorf("%s: got %q, %v; want %q", name, found, err, want)
		}
	}
	if _, err := findProgram("stage", "absent"); err == nil || !strings.HasPrefix(err.Error(), "--stage absent: ") {
		t.Errorf("a missing program: %v", err)
	}
}
