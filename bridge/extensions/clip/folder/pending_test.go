package folder_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/extensions/clip/folder"
)

func TestLostSkipsWrittenClips(t *testing.T) {
	dir := t.TempDir()
	list := filepath.Join(t.TempDir(), "pending.json")
	written := cut(t, dir, "a", "r0", 1e9)
	written.Happened = time.UnixMicro(1_000_001)
	_, err := new(folder.Store).Write(written, "1", nil)
	must(t, err)
	pending := []folder.Pending{
		{Rule: "a", Robot: "r0", Happened: written.Happened, Dir: dir},
		{Rule: "a", Robot: "r0", Happened: time.UnixMicro(1_000_002), Dir: dir},
		{Rule: "a", Robot: "r1", Happened: written.Happened, Dir: dir},
		{Rule: "b", Robot: "r0", Happened: written.Happened, Dir: dir},
	}
	must(t, folder.SavePending(list, pending))
	lost, err := new(folder.Store).Lost(list)
	must(t, err)
	if diff := cmp.Diff(pending[1:], lost); diff != "" {
		t.Error(diff)
	}
	must(t, os.Truncate(list, 20))
	if _, err := new(folder.Store).Lost(list); err == nil {
		t.Error("a truncated list was accepted")
	}
	must(t, folder.SavePending(list, nil))
	has(t, filepath.Dir(list))
}
