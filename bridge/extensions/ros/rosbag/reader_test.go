package rosbag

import (
	"bytes"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	_ "modernc.org/sqlite"

	"callboard/bridge/extensions/ros/rosbag/bagtest"
	"callboard/internal/bagfile"
	"callboard/internal/mcap"
	"callboard/internal/problem"
	"callboard/internal/testing/systemtest"
)

type messages = []bagtest.Message

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func sample(n, size int) (out messages) {
	for i := range n {
		out = append(out, bagtest.Message{Topic: []string{"/scan", "/rear"}[i%2], Type: "sensor_msgs/LaserScan", Time: int64(i)*1e9 + 7, Data: bytes.Repeat([]byte{byte(i + 1)}, size)})
	}
	return out
}

func packLZ4(b []byte) []byte {
	var out bytes.Buffer
	w := lz4.NewWriter(&out)
	w.Write(b)
	w.Close()
	return out.Bytes()
}

var encoder = must(zstd.NewWriter(nil))

func packZstd(b []byte) []byte { return encoder.EncodeAll(b, nil) }

func openBag(path string) (*Reader, error) { return Open(path, "") }

// database returns an SQLite bag and its write-ahead log, as a killed recorder leaves them.
func database(t testing.TB, journal string, all messages) (file, wal []byte) {
	name := filepath.Join(t.TempDir(), "db")
	db := must(sql.Open("sqlite", name))
	defer db.Close()
	must(db.Exec(`PRAGMA synchronous=OFF; PRAGMA page_size=512; PRAGMA journal_mode=` + journal + `;
		CREATE TABLE topics(id INTEGER PRIMARY KEY, name, type, serialization_format);
		CREATE TABLE messages(id INTEGER PRIMARY KEY, topic_id, timestamp, data);
		CREATE INDEX timestamp_idx ON messages(timestamp);
		INSERT INTO topics VALUES (1, '/scan', 'sensor_msgs/msg/LaserScan', 'cdr'), (2, 'rear', 'sensor_msgs/msg/LaserScan', 'cdr')`))
	for _, m := range all {
		must(db.Exec("INSERT INTO messages VALUES (NULL, iif(? = '/scan', 1, 2), ?, ?)", m.Topic, m.Time, m.Data))
	}
	wal, _ = os.ReadFile(name + "-wal")
	return must(os.ReadFile(name)), wal
}

func containers(t testing.TB, all messages) map[string][]byte {
	db, _ := database(t, "MEMORY", all)
	out := map[string][]byte{
		"ros1": bagtest.ROS1(all...), "lz4": bagtest.CompressedROS1("lz4", packLZ4, all...),
		"mcap": bagtest.MCAP("cdr", all...), "mcap-ros1": bagtest.MCAP("ros1", all...), "sqlite": db,
	}
	if !systemtest.IsShort(t) {
		bzip2 := systemtest.Program(t, "bzip2")
		out["bz2"] = bagtest.CompressedROS1("bz2", func(b []byte) []byte {
			cmd := exec.Command(bzip2, "-1")
			cmd.Stdin = bytes.NewReader(b)
			return must(cmd.Output())
		}, all...)
	}
	return out
}

func write(dir, name string, data []byte) string {
	name = filepath.Join(dir, name)
	return must(name, os.WriteFile(name, data, 0o600))
}

func drain(t testing.TB, r *Reader) (got messages, problems []*problem.Problem) {
	t.Helper()
	for {
		m, err := r.Next()
		if p := r.Progress(); !(p >= 0 && p <= 1) {
			t.Fatalf("progress %v", p)
		}
		if p, ok := errors.AsType[*problem.Problem](err); ok {
			problems = append(problems, p)
		} else if err == io.EOF {
			return got, problems
		} else if err != nil {
			t.Fatal(err)
		} else {
			got = append(got, bagtest.Message{Topic: m.Topic.Name, Type: m.Topic.Type, Time: m.Time, Data: bytes.Clone(m.Data)})
		}
	}
}

func same(a, b messages) bool {
	return slices.EqualFunc(a, b, func(a, b bagtest.Message) bool {
		return a.Topic == b.Topic && a.Type == b.Type && a.Time == b.Time && bytes.Equal(a.Data, b.Data)
	})
}

func only(topic string, all messages) messages {
	return slices.DeleteFunc(slices.Clone(all), func(m bagtest.Message) bool { return m.Topic != topic })
}

// expect reads a bag whole, then reopens it for each topic.
func expect(t *testing.T, path string, want messages, complaints ...string) {
	t.Helper()
	r := must(openBag(path))
	defer r.Close()
	got, problems := drain(t, r)
	if !same(got, want) || !slices.EqualFunc(problems, complaints, func(p *problem.Problem, s string) bool { return strings.Contains(p.Error(), s) }) {
		t.Fatalf("%s: got %d messages and %v, want the %d written and %q", path, len(got), problems, len(want), complaints)
	}
	for _, topic := range r.Topics() {
		r.Close()
		r.Select(func(other *Topic) bool { return other == topic })
		if got, _ := drain(t, r); !same(got, only(topic.Name, want)) || complaints == nil && topic.Count != int64(len(got)) {
			t.Errorf("%s: %+v has %d messages", path, topic, len(got))
		}
	}
}

func TestContainers(t *testing.T) {
	all := sample(14, 700)
	all[3].Data = []byte{}
	for _, stored := range []messages{all, slices.Concat(only("/scan", all), only("/rear", all))} {
		for name, data := range containers(t, stored) {
			if !bagfile.Detect(data[:32]) {
				t.Errorf("%s is not detected", name)
			}
			expect(t, write(t.TempDir(), name+" #%41", data), all)
			expect(t, write(t.TempDir(), name, packZstd(data)), all)
		}
	}
	for name, data := range containers(t, nil) {
		expect(t, write(t.TempDir(), name, data), nil)
	}
	if bagfile.Detect(bagtest.MCAP("json")) {
		t.Error("an MCAP file without a ROS profile is detected")
	}
}

func TestTruncated(t *testing.T) {
	all, dir := sample(14, 700), t.TempDir()
	for name, data := range containers(t, all) {
		most := 0
		for size := len(data) % 61; size < len(data); size += 61 {
			r, err := openBag(write(dir, name, data[:size]))
			if isProblem(err) && most == 0 {
				continue
			}
			got, problems := drain(t, must(r, err))
			r.Close()
			if len(got) < most || !same(got, all[:len(got)]) || len(problems) != 1 || !problems[0].Ends || problems[0].Offset != int64(size) {
				t.Fatalf("%s cut at %d: %d messages, before %d; %v", name, size, len(got), most, problems)
			}
			most = len(got)
		}
		if most < len(all)-2 {
			t.Errorf("%s: at most %d messages were recovered", name, most)
		}
	}
}

func TestUnfinishedChunk(t *testing.T) {
	all := sample(7, 30)
	for name, data := range containers(t, all) {
		if begins(data, ros1Magic) {
			_, index, _ := bytes.Cut(data, []byte("index_pos="))
			data = data[:le.Uint64(index)]
			clear(index[:8])
			clear(data[bytes.LastIndex(data, []byte("size="))+5:][:8])
			expect(t, write(t.TempDir(), name, data), all, "the file ends")
		}
	}
}

func TestDamagedChunk(t *testing.T) {
	all := sample(12, 30)
	data := bagtest.CompressedROS1("lz4", packLZ4, all...)
	data[bytes.Index(data, []byte("sensor"))]++
	expect(t, write(t.TempDir(), "bag", data), all[4:], "decompressing the chunk")
}

// packPzstd compresses as pzstd does: a skippable frame with the size precedes each frame.
func packPzstd(b []byte) (packed []byte) {
	for piece := range slices.Chunk(b, len(b)/2+1) {
		frame := packZstd(piece)
		packed = append(packed, "\x50\x2a\x4d\x18\x04\x00\x00\x00"...)
		packed = le.AppendUint32(packed, uint32(len(frame)))
		packed = append(packed, frame...)
	}
	return packed
}

func TestBagFromPzstd(t *testing.T) {
	all := sample(12, 30)
	packed := packPzstd(bagtest.MCAP("cdr", all...))
	if !bagfile.Detect(packed) {
		t.Error("the file is not taken for a bag")
	}
	expect(t, write(t.TempDir(), "b.mcap.zst", packed), all)
}

func TestFolder(t *testing.T) {
	all, dir := sample(12, 30), t.TempDir()
	if _, err := openBag(dir); !isProblem(err) {
		t.Errorf("empty folder: %v", err)
	}
	for i, m := range all {
		m.Data = packZstd(m.Data)
		if i < 3 {
			write(dir, fmt.Sprintf("b_%d.mcap.zstd", i), packZstd(bagtest.MCAP("cdr", m)))
		}
		if i > 1 {
			write(dir, fmt.Sprintf("b_%d.mcap", i), bagtest.MCAP("cdr", m))
		}
	}
	expect(t, dir, all)
	write(dir, "metadata.yaml", []byte("rosbag2_bagfile_information: {relative_file_paths: [b/b_1.mcap.zstd, gone, b_2.mcap]}"))
	expect(t, dir, all[1:3], "gone: this file of the bag is missing")
}

func TestWriteAheadLog(t *testing.T) {
	all, dir, tmp := sample(12, 30), t.TempDir(), t.TempDir()
	file, wal := database(t, "WAL", all)
	t.Setenv("TMPDIR", tmp)
	write(dir, "b_0.db3", file)
	if _, err := openBag(dir); err == nil || !strings.Contains(err.Error(), "tables topics and messages") {
		t.Errorf("without the log: %v", err)
	}
	write(dir, "b_0.db3-wal", wal)
	expect(t, dir, all)
	if left := append(must(os.ReadDir(dir)), must(os.ReadDir(tmp))...); len(left) != 2 {
		t.Errorf("files after reading: %v", left)
	}
}

func TestRealRecordings(t *testing.T) {
	dir := systemtest.PublicData(t, "recordings") + "/"
	text, err := os.ReadFile(dir + "expected.json")
	if err != nil {
		t.Fatal(err)
	}
	var expected struct {
		Files map[string]struct {
			Lasers   map[string]struct{ Scans int }
			Odometry map[string]int
		}
	}
	for name, want := range must(&expected, json.Unmarshal(text, &expected)).Files {
		if !strings.HasPrefix(name, "ros") {
			continue
		}
		r := must(openBag(dir + name))
		got, _ := drain(t, r)
		r.Close()
		counts := want.Odometry
		for topic, laser := range want.Lasers {
			counts[topic] = laser.Scans
		}
		for topic, n := range counts {
			if have := len(only(topic, got)); have != n {
				t.Errorf("%s: %d messages of %s, want %d", name, have, topic, n)
			}
		}
		if strings.HasPrefix(name, "ros2") {
			name = filepath.Dir(name)
		}
		expect(t, dir+name, got)
	}
}

func FuzzOpen(f *testing.F) {
	for _, data := range containers(f, sample(5, 3)) {
		f.Add(data)
		f.Add(data[:len(data)*2/3])
	}
	f.Add(packZstd(bagtest.ROS1(sample(2, 3)...)))
	for _, data := range containers(f, inTopicOrder(sample(10, 3))) {
		f.Add(data)
		f.Add(withoutIndex(data))
	}
	f.Add(bagtest.ROS1(twoTransformTypes()...))
	f.Add(bagtest.CompressedMCAP("cdr", mcap.Zstd, 1<<10, blankMap("/map", 1, 17<<20)))
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, data []byte) {
		if r, err := openBag(write(dir, "bag", data)); err == nil {
			defer r.Close()
			drain(t, r)
			r.Select(func(topic *Topic) bool { return topic.Name == "/scan" })
			drain(t, r)
		} else if !isProblem(err) {
			t.Errorf("an error without a place: %v", err)
		}
	})
}

func BenchmarkRead(b *testing.B) {
	for name, data := range containers(b, sample(1000, 3000)) {
		path := write(b.TempDir(), name, data)
		b.Run(name, func(b *testing.B) {
			b.SetBytes(1000 * 3000)
			for b.Loop() {
				r := must(openBag(path))
				for range 1000 {
					must(r.Next())
				}
				r.Close()
			}
		})
	}
}

func TestTruncatedBeforeInnerPages(t *testing.T) {
	all := sample(100, 400)
	data, _ := database(t, "MEMORY", all)
	end := bytes.Index(data, all[30].Data)
	expect(t, write(t.TempDir(), "bag", data[:end]), all[:30], "the file ends")
}

func TestOverstatedIndexLength(t *testing.T) {
	all := sample(8, 30)
	data := bagtest.ROS1(all...)
	index := "\x16\x00\x00\x00\x04\x00\x00\x00op=\x04\x0a\x00\x00\x00count=\x01\x00\x00\x00\x14\x00\x00\x00" + strings.Repeat("\x00", 12)
	data = slices.Insert(data, bytes.LastIndex(data, []byte("op=\x05"))-8, []byte(index)...)
	expect(t, write(t.TempDir(), "bag", data[:len(data)-1]), all, "the file ends")
}

// FuzzRecordHeader compares the one-pass parser of message headers with the general one.
func FuzzRecordHeader(f *testing.F) {
	f.Add([]byte("\x04\x00\x00\x00op=\x02\x09\x00\x00\x00conn=\x01\x00\x00\x00\x0d\x00\x00\x00time=12345678"))
	f.Add([]byte("\x03\x00\x00\x00op=\x04\x00\x00\x00op=\x02\x04\x00\x00\x00conn"))
	f.Fuzz(func(t *testing.T, data []byte) {
		header := fields(data)
		got := header.recordHeader()
		if !bytes.Equal(got.op, header.get("op")) || !bytes.Equal(got.conn, header.get("conn")) || !bytes.Equal(got.time, header.get("time")) {
			t.Errorf("got %q", got)
		}
	})
}
