package scenario

import (
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestCollectBundledWorldWithConfiguration(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"lab.cfg":   `include "rover.inc"`,
		"rover.inc": `driver ( name "dummy" provides [ "laser:0" ] )`,
	} {
		if err := os.WriteFile(name, []byte(text+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	w, err := collectWorld(ReadFile, "office", []string{"lab.cfg"})
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, f := range w.Files {
		names = append(names, f.Name)
	}
	if diff := cmp.Diff([]string{"office.world", "rover.inc", "office.png", "player/lab.cfg", "player/rover.inc"}, names); diff != "" {
		t.Error(diff)
	}
}
