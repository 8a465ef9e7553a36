package heaptune

import (
	"os"
	"runtime"
	"testing"
	"testing/fstest"
)

// settingsWith returns a folder with the general setting and that of 2 MiB pages. "" leaves a file out.
func settingsWith(t *testing.T, general, sized string) string {
	files := fstest.MapFS{}
	for name, text := range map[string]string{"enabled": general, "hugepages-2048kB/enabled": sized} {
		if text != "" {
			files[name] = &fstest.MapFile{Data: []byte(text + "\n")}
		}
	}
	folder := t.TempDir()
	if err := os.CopyFS(folder, files); err != nil {
		t.Fatal(err)
	}
	return folder
}

func TestSettingsDecideOnHugePages(t *testing.T) {
	for _, c := range []struct {
		general, sized string
		want           bool
	}{
		{"[always] madvise never", "", true},
		{"always [madvise] never", "always [inherit] madvise never", true},
		{"always madvise [never]", "", false},
		{"always madvise [never]", "always [inherit] madvise never", false},
		{"[always] madvise never", "always inherit madvise [never]", false},
		{"always madvise [never]", "always inherit [madvise] never", true},
		{"", "", false},
	} {
		if got := allowsHugePages(settingsWith(t, c.general, c.sized)); got != c.want {
			t.Errorf("%q and %q allow huge pages: %v, expected %v", c.general, c.sized, got, c.want)
		}
	}
}

func TestNeverLeavesTheHeapAlone(t *testing.T) {
	settings := settingsWith(t, "always madvise [never]", "")
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	useHugePages(settings, minGrowth)
	runtime.ReadMemStats(&after)
	if after.TotalAlloc-before.TotalAlloc >= minGrowth {
		t.Error("a block was allocated for huge pages")
	}
}
