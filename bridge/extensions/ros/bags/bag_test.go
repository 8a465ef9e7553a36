package bags_test

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/recording"
	"callboard/internal/testing/systemtest"
	"callboard/player"
	"callboard/player/iface"
)

func openedBag(t *testing.T, name string) *recording.File {
	t.Helper()
	f, err := bags.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f
}

// The grid's origin is (4, 0), turned by 90°. The second of its 2 m cells is occupied.
func TestBagFloorPlan(t *testing.T) {
	w, err := openedBag(t, "../../../../testdata/bags/sensors.bag").World()
	if err != nil {
		t.Fatal(err)
	}
	var plan struct {
		Bounds   []float64
		Outlines []any
	}
	if err := json.Unmarshal(w.Plans()[0], &plan); err != nil || fmt.Sprintf("%.4v", plan.Bounds) != "[2 2 4 4]" || len(plan.Outlines) != 4 {
		t.Errorf("got %v, %v; want a square from (2, 2) to (4, 4)", plan, err)
	}
}

// TestPublicBags compares counts with those of an independent reader.
func TestPublicBags(t *testing.T) {
	dir := systemtest.PublicData(t, "recordings")
	text, err := os.ReadFile(filepath.Join(dir, "expected.json"))
	if err != nil {
		t.Fatal(err)
	}
	var expected struct {
		Files map[string]struct {
			Lasers   map[string]struct{ Scans, Near int }
			Odometry map[string]int
		}
	}
	if err := json.Unmarshal(text, &expected); err != nil {
		t.Fatal(err)
	}
	for name, e := range expected.Files {
		kind, _, _ := strings.Cut(name, "-")
		for _, path := range map[string][]string{"ros1": {name}, "ros2": {name, filepath.Dir(name)}}[kind] {
			want := [4]int{e.Lasers["/scan"].Scans, e.Lasers["/scan"].Near, e.Odometry["/odom"]}
			if slices.Contains([]string{"demo.bag", "drive_square_demo.bag", "bag_list_0.mcap"}, filepath.Base(name)) {
				want[3] = 1 // tf lacks the laser's frame
			}
			t.Run(filepath.Base(path), func(t *testing.T) {
				if strings.HasSuffix(name, ".db3") && len(sql.Drivers()) == 0 {
					t.Skip("this build has no SQLite driver")
				}
				if got := bagCounts(t, openedBag(t, filepath.Join(dir, path))); got != want {
					t.Errorf("%s: scans, near scans, odometry and missing mounts are %v, want %v", path, got, want)
				}
			})
		}
	}
}

func bagCounts(t *testing.T, f *recording.File) (counts [4]int) {
	r, err := f.Reader(recording.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	for {
		rec, err := r.Next()
		if err == io.EOF {
			return counts
		} else if err != nil && strings.Contains(err.Error(), "warning: tf has no path") {
			counts[3]++
			continue
		} else if err != nil {
			t.Fatal(err)
		}
		switch p := rec.Payload.(type) {
		case *iface.LaserData:
			counts[0]++
			limits := player.RangeLimits{Min: rec.Device.MinRange(), Max: float64(p.MaxRange)}
			if slices.ContainsFunc(p.Ranges, func(r float32) bool { d, _ := limits.Clean(float64(r)); return d < 1 }) {
				counts[1]++
			}
		case *iface.Position2DData:
			counts[2]++
		}
	}
}
