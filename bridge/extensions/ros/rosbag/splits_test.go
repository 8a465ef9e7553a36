package rosbag

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/extensions/ros/rosbag/bagtest"
)

// splitBags returns a bag folder for each container.
func splitBags(t *testing.T, files ...messages) map[string]string {
	dirs := map[string]string{}
	for i, file := range files {
		for container, data := range containers(t, file) {
			if i == 0 {
				dirs[container] = t.TempDir()
			}
			write(dirs[container], fmt.Sprintf("b_%d.bag", i), data)
		}
	}
	return dirs
}

func TestOverlappingSplits(t *testing.T) {
	all := sample(12, 30)
	for name, files := range map[string][]messages{
		"by topic":     {only("/rear", all), only("/scan", all)},
		"at the seam":  {slices.Concat(all[:5], all[6:7]), slices.Concat(all[5:6], all[7:])},
		"within":       {slices.Concat(all[:2], all[10:]), all[5:10], nil, all[2:5]},
		"one message":  {slices.Concat(all[:4], all[5:]), all[4:5]},
		"out of order": {slices.Concat(only("/scan", all[:8]), only("/rear", all[:4])), slices.Concat(only("/rear", all[4:8]), all[8:])},
	} {
		t.Run(name, func(t *testing.T) {
			for _, dir := range splitBags(t, files...) {
				expect(t, dir, all)
			}
		})
	}
}

func TestSplitsWithAClockResetKeepTheirOrder(t *testing.T) {
	all := sample(8, 30)
	dir := t.TempDir()
	write(dir, "b_0.mcap", bagtest.ChunkedMCAP("cdr", 1<<20, slices.Concat(all, all[:3])...))
	write(dir, "b_1.mcap", bagtest.MCAP("cdr", all[3:]...))
	expect(t, dir, slices.Concat(all, all))
}

func TestOverlappingSplitsReportAMissingFile(t *testing.T) {
	all := sample(8, 30)
	for _, dir := range splitBags(t, only("/scan", all), only("/rear", all)) {
		write(dir, "metadata.yaml", []byte("rosbag2_bagfile_information: {relative_file_paths: [b_0.bag, gone, b_1.bag]}"))
		expect(t, dir, all, "gone: this file of the bag is missing")
	}
}

func TestTooManyOverlappingSplits(t *testing.T) {
	const files = maxOpenSplits + 2
	all := sample(2*files, 30)
	dir := t.TempDir()
	for i := range files {
		write(dir, fmt.Sprintf("b_%d.mcap", i), bagtest.MCAP("cdr", all[i], all[files+i]))
	}
	r := must(openBag(dir))
	defer r.Close()
	got, problems := drain(t, r)
	if len(got) != len(all) || len(problems) != 1 || !strings.Contains(problems[0].Message, "out of order") {
		t.Errorf("got %d messages and %v, want %d and a warning", len(got), problems, len(all))
	}
}

func TestWriteAheadLogOfALinkedDatabase(t *testing.T) {
	all := sample(12, 30)
	file, wal := database(t, "WAL", all)
	target := write(t.TempDir(), "stored.db3", file)
	link := filepath.Join(t.TempDir(), "b_0.db3")
	must(link, os.Symlink(target, link))
	for _, beside := range []string{target, link} {
		log := write("", beside+"-wal", wal)
		expect(t, link, all)
		expect(t, filepath.Dir(link), all)
		must(log, os.Remove(log))
	}
}
