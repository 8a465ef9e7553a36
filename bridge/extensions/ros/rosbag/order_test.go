package rosbag

import (
	"bytes"
	"path/filepath"
	"slices"
	"testing"

	"callboard/bridge/extensions/ros/rosbag/bagtest"
	"callboard/internal/mcap"
)

// oneChunk returns an MCAP bag of one uncompressed chunk without a CRC, and the same as a ROS 1 bag.
func oneChunk(all messages) map[string][]byte {
	data := bagtest.ChunkedMCAP("cdr", 1<<20, all...)
	summary := must(mcap.ReadSummary(bytes.NewReader(data), int64(len(data)), ""))
	const crcOffset = 9 + 3*8
	clear(data[summary.Chunks[0].Offset+crcOffset:][:4])
	return map[string][]byte{"mcap": data, "ros1": bagtest.IndexedROS1(all...)}
}

func TestOrderWithinChunk(t *testing.T) {
	all := sample(14, 30)
	for name, data := range oneChunk(slices.Concat(only("/rear", all), only("/scan", all))) {
		expect(t, write(t.TempDir(), name, data), all)
	}
	withReset := slices.Concat(all, all)
	for name, data := range oneChunk(withReset) {
		expect(t, write(t.TempDir(), name, data), withReset)
	}
}

func TestSlightlyUnorderedRows(t *testing.T) {
	all := sample(40, 700)
	for i := range all {
		all[i].Time /= 10
	}
	stored := slices.Clone(all)
	slices.Reverse(stored[10:15])
	data, _ := database(t, "MEMORY", stored)
	path := write(t.TempDir(), "bag", data)
	expect(t, path, all)
	r := must(openBag(path))
	defer r.Close()
	if r.parts[0].(*sqliteBag).table == nil {
		t.Error("the database is read with SQL, want its pages read directly")
	}
}

func scansOf(t *testing.T, data []byte) (messages, int) {
	r := must(openBag(write(t.TempDir(), "bag", data)))
	defer r.Close()
	r.Select(func(topic *Topic) bool { return topic.Name == "/scan" })
	got, problems := drain(t, r)
	return got, len(problems)
}

func TestSparseChunk(t *testing.T) {
	all := sample(8, 20<<10)
	scans := only("/scan", all)
	for name, data := range oneChunk(all) {
		expect(t, write(t.TempDir(), name, data), all)
		// zeroed returns the bag with the header of a message erased.
		zeroed := func(message int) []byte {
			damaged := bytes.Clone(data)
			headerSize := map[string]int{"mcap": 31, "ros1": 46}[name]
			clear(damaged[bytes.Index(data, all[message].Data)-headerSize:][:headerSize])
			return damaged
		}
		if got, problems := scansOf(t, zeroed(3)); !same(got, scans) || problems != 0 {
			t.Errorf("%s with a damaged other topic: %d scans and %d problems, want all and none", name, len(got), problems)
		}
		if got, problems := scansOf(t, zeroed(4)); !same(got, scans[:2]) || problems != 1 {
			t.Errorf("%s with a damaged scan: %d scans and %d problems, want 2 and 1", name, len(got), problems)
		}
		indexes := bytes.Index(data, all[7].Data) + len(all[7].Data)
		for at := indexes; at < indexes+150; at++ {
			damaged := bytes.Clone(data)
			damaged[at] ^= 0x11
			if got, _ := scansOf(t, damaged); !same(got, scans) {
				t.Errorf("%s with byte %d of the message indexes changed: %d scans, want all", name, at-indexes, len(got))
			}
		}
	}
}

func TestChunkCRCIsChecked(t *testing.T) {
	all := sample(8, 20<<10)
	data := bagtest.ChunkedMCAP("cdr", 1<<20, all...)
	data[bytes.Index(data, all[2].Data)]++
	if got, problems := scansOf(t, data); len(got) != 0 || problems != 1 {
		t.Errorf("%d scans and %d problems, want the chunk refused", len(got), problems)
	}
}

// The pages of a table may be damaged after it has been counted, or in a way that counting misses.
func TestDamagedTablePages(t *testing.T) {
	const pageSize = 512
	data, _ := database(t, "MEMORY", sample(12, 700))
	path := write(t.TempDir(), "bag", data)
	r := must(openBag(path))
	defer r.Close()
	reported := 0
	for page := pageSize; page < len(data); page += pageSize {
		for _, at := range []int{0, 3, 4, 8, 9, 11, 12, pageSize - 5, pageSize - 2} {
			damaged := bytes.Clone(data)
			damaged[page+at] ^= 0x43
			write(filepath.Dir(path), "bag", damaged)
			r.Select(nil)
			_, problems := drain(t, r)
			reported += len(problems)
		}
	}
	if reported == 0 {
		t.Error("no damage was reported")
	}
}
