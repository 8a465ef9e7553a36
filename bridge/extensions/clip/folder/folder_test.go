package folder_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/config"
	"callboard/bridge/extensions/clip"
	"callboard/bridge/extensions/clip/folder"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/view"
)

func must(t *testing.T, err error) {
	if t.Helper(); err != nil {
		t.Error(err)
	}
}

// cut returns a clip of one reading.
func cut(t *testing.T, dir, rule, robot string, keep int64) (c *clip.Clip) {
	rules := []*clip.Rule{{Name: rule, Record: config.Record{Dir: dir, Keep: keep}}}
	cutter := clip.New(clip.Config{Robot: robot, Rules: rules, Pool: &clip.Pool{Bytes: 1 << 20}, Cut: func(cut *clip.Clip) { c = cut }})
	d := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}}
	must(t, cutter.Arrive(player.Reading{Device: d, Subtype: 1, Payload: &iface.Position2DData{}}, 0))
	cutter.Rose(0)
	cutter.Observe(&view.Arrival{Device: d})
	cutter.Close(clip.Finished)
	return c
}

func write(t *testing.T, s *folder.Store, dir, rule, robot, label string, keep int64) *folder.File {
	f, err := s.Write(cut(t, dir, rule, robot, keep), label, nil)
	must(t, err)
	return f
}

func has(t *testing.T, dir string, want ...string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	must(t, err)
	var got []string
	for _, e := range entries {
		got = append(got, e.Name())
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestKeepDeletesOnlyTheRulesOldestClips(t *testing.T) {
	dir, s := t.TempDir(), &folder.Store{}
	write(t, s, dir, "a-r0", "r0", "1", 1e9)
	first := write(t, s, dir, "a", "r0", "z", 1e9)
	keep := first.Bytes * 5 / 2
	whole, err := os.ReadFile(first.Path)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "a-r0-copy.mcap"), whole, 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "a-r0-x.mcap"), []byte("mine"), 0o600))
	write(t, s, dir, "a", "r0", "y", keep)
	s = &folder.Store{} // a restart
	write(t, s, dir, "a", "r0", "x", keep)
	has(t, dir, "a-r0-copy.mcap", "a-r0-r0-1.mcap", "a-r0-x-2.mcap", "a-r0-x.mcap", "a-r0-y.mcap")

	must(t, os.WriteFile(filepath.Join(dir, "a-r0-y.mcap"), []byte("now mine"), 0o600))
	write(t, s, dir, "a", "r0", "w", keep)
	if _, err := s.Write(cut(t, dir, "a", "r0", 10), "large", nil); !errors.Is(err, folder.ErrTooLarge) {
		t.Errorf("got %v for a clip that is larger than keep", err)
	}
	has(t, dir, "a-r0-copy.mcap", "a-r0-r0-1.mcap", "a-r0-w.mcap", "a-r0-x-2.mcap", "a-r0-x.mcap", "a-r0-y.mcap")
	if all, err := s.List(dir, "a"); err != nil || len(all) != 2 || all[0].Name != "a-r0-w.mcap" {
		t.Errorf("listed %v, %v", all, err)
	}
}

func TestKeepHoldsWithSeveralWriters(t *testing.T) {
	dir, s := t.TempDir(), &folder.Store{}
	keep := write(t, s, dir, "a", "r0", "first", 1e9).Bytes * 7 / 2
	var writers sync.WaitGroup
	for i := range 12 {
		writers.Go(func() { write(t, s, dir, "a", "r0", fmt.Sprint(i%3), keep) })
	}
	writers.Wait()
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 3 {
		t.Errorf("the folder has %v, %v; want 3 clips", entries, err)
	}
}

func TestNames(t *testing.T) {
	dir, s := t.TempDir(), &folder.Store{}
	for _, robot := range []string{"../x/y z", "../x:y z", "r0", "r0"} {
		write(t, s, dir, "a", robot, "1", 1e9)
	}
	write(t, &folder.Store{}, dir, "a", "r0", "1", 1e9) // the same clip again
	has(t, dir, "a-___x_y_z-1-2.mcap", "a-___x_y_z-1.mcap", "a-r0-1-2.mcap", "a-r0-1.mcap")
}

func TestPrepare(t *testing.T) {
	dir, old := t.TempDir(), time.Now().Add(-2*time.Hour)
	for _, name := range []string{".callboard-clip-1-0.part", "mine.part", ".callboard-clip-2-0.part"} {
		must(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
		if name != ".callboard-clip-2-0.part" {
			must(t, os.Chtimes(filepath.Join(dir, name), old, old))
		}
	}
	must(t, folder.Prepare(dir))
	has(t, dir, ".callboard-clip-2-0.part", "mine.part")
	if folder.Prepare(filepath.Join(dir, "mine.part", "clips")) == nil {
		t.Error("a folder inside a file is usable")
	}
}

func TestClipOmitsDisplayMessagesToFitKeep(t *testing.T) {
	dir := t.TempDir()
	store := &folder.Store{}
	keep := write(t, store, dir, "a", "r0", "drawn", 1e9).Bytes - 100
	write(t, store, dir, "a", "r0", "plain", keep)
	has(t, dir, "a-r0-plain.mcap")
	stored, err := new(folder.Store).List(dir, "a")
	if err != nil || len(stored) != 1 {
		t.Fatalf("listed %v, %v", stored, err)
	}
	want := []string{"lacks the display messages for Foxglove, which would exceed keep"}
	if diff := cmp.Diff(want, stored[0].Notes); diff != "" || stored[0].Bytes > keep {
		t.Errorf("%d of %d bytes; notes: %s", stored[0].Bytes, keep, diff)
	}
}
