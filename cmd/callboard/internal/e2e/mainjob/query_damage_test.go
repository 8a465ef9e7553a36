package mainjob

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/commands/recordingcmd"
	"callboard/cmd/callboard/internal/testing/commandtest"
)

func TestDamagedRecordings(t *testing.T) {
	read := func(path string) []byte {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	bag := func(name string) []byte { return read(filepath.Join("../../../../../testdata/bags", name)) }
	// textLog has 200 lines, of which those in [from, to) are unreadable.
	textLog := func(format string, from, to int) (text []byte) {
		for i := range 200 {
			if from <= i && i < to {
				text = append(text, "?! ?!\n"...)
			} else {
				text = fmt.Appendf(text, format, 100+float64(i)/10)
			}
		}
		return text
	}
	const playerLine = "%.3f 16777343 6665 position2d 00 001 001 0 0 0 0.1 0 0 0\n"
	const carmenLine = "ODOM 0 0 0 0.1 0 0 %.3f host %.3[1]f\n"
	zip := func(data []byte) []byte {
		var out bytes.Buffer
		w := gzip.NewWriter(&out)
		w.Write(data)
		w.Close()
		return out.Bytes()
	}
	cut := func(data []byte, share float64) []byte { return data[:int(share*float64(len(data)))] }
	zeroSecondQuarter := func(data []byte) []byte {
		data = slices.Clone(data)
		clear(data[len(data)/4 : len(data)/2])
		return data
	}
	dir := t.TempDir()
	if code, _, stderr := commandtest.RunProgram(t.Context(), "run", "cave", "--wander", "--duration", "200", "--record", dir); code != 0 {
		t.Fatal(stderr)
	}
	own := read(filepath.Join(dir, "cave-seed-1.mcap"))
	const metadata = `rosbag2_bagfile_information:
  relative_file_paths: [data, missing]
  starting_time: {nanoseconds_since_epoch: 100000000000}
  duration: {nanoseconds: 40000000000}`
	const unknown = "an unknown amount is missing"

	for name, c := range map[string]struct {
		data      []byte
		inFolder  bool
		robot     string // "" for all
		refusal   string // "" if the rule passes without the flag
		coverage  float64
		tolerance float64 // besides 0.01
	}{
		"log, 1 % unreadable":    {data: textLog(playerLine, 50, 52), refusal: "1 % is missing", coverage: 0.99},
		"log, 1.5 % unreadable":  {data: textLog(playerLine, 50, 53), refusal: "1.5 % is missing", coverage: 0.985},
		"log, end unreadable":    {data: textLog(playerLine, 20, 200), refusal: "90 % is missing", coverage: 0.1},
		"log, middle unreadable": {data: textLog(playerLine, 10, 190), refusal: "90 % is missing", coverage: 0.1, tolerance: 0.02},
		"log, zeroed":            {data: zeroSecondQuarter(textLog(playerLine, 0, 0)), refusal: "25.5 % is missing", coverage: 0.745},
		"log, last line cut":     {data: cut(textLog(playerLine, 0, 0), 0.999), refusal: unknown, coverage: 1},
		"log, end zeroed":        {data: append(textLog(playerLine, 0, 0), make([]byte, 4096)...), refusal: unknown, coverage: 1},
		"gzip, cut":              {data: cut(zip(textLog(playerLine, 0, 0)), 0.7), refusal: unknown, coverage: 1},
		"CARMEN, unreadable":     {data: textLog(carmenLine, 100, 200), refusal: "50 % is missing", coverage: 0.5},
		"CARMEN, last line cut":  {data: zip(cut(textLog(carmenLine, 0, 0), 0.997)), refusal: unknown, coverage: 1},
		"CARMEN, gzip cut":       {data: cut(zip(textLog(carmenLine, 0, 0)), 0.7), refusal: unknown, coverage: 1},
		"MCAP, intact":           {data: own, coverage: 1},
		"MCAP, cut":              {data: cut(own, 0.33), refusal: unknown, coverage: 1},
		"MCAP, zeroed":           {data: zeroSecondQuarter(own), refusal: "% is missing", coverage: 0.6, tolerance: 0.15},
		"ROS 1, cut":             {data: cut(bag("sensors.bag"), 0.95), robot: "robot", refusal: unknown, coverage: 1}, // r2 has no position
		"ROS 2, cut":             {data: bag("breach-cut.mcap"), refusal: unknown, coverage: 1},
		"ROS 2, zeroed":          {data: bag("breach-zeroed.mcap"), refusal: "% is missing", coverage: 0.5},
		"ROS 2, cut in a folder": {data: bag("breach-cut.mcap"), inFolder: true, refusal: "% is missing", coverage: 0.25},
		"ROS 2, file missing":    {data: bag("breach.mcap"), inFolder: true, refusal: "file of the bag is missing", coverage: 0.5},
		"SQLite, cut":            {data: cut(bag("topics.db3"), 0.7), refusal: unknown, coverage: 1},
	} {
		t.Run(name, func(t *testing.T) {
			path := t.TempDir()
			files := map[string][]byte{"data": c.data}
			if c.inFolder {
				files["metadata.yaml"] = []byte(metadata)
			}
			for name, data := range files {
				if err := os.WriteFile(filepath.Join(path, name), data, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			if !c.inFolder {
				path = filepath.Join(path, "data")
			}
			judgeFiles := func(want judge.Outcome, args ...string) (row recordingcmd.RuleRow) {
				t.Helper()
				code, stdout, stderr := commandtest.RunProgram(t.Context(), append([]string{"query", path, "--robot", cmp.Or(c.robot, "*"), "--json", "--never"}, args...)...)
				err := json.NewDecoder(strings.NewReader(stdout)).Decode(&row)
				if err != nil || row.Outcome != want || (code == 0) != (want == judge.Pass) {
					t.Fatalf("%q: want %s, got status %d:\n%s%s", args, want, code, stdout, stderr)
				}
				return row
			}
			const unbroken = "position.speed > 9"
			if c.refusal == "" {
				judgeFiles(judge.Pass, unbroken)
			} else if message := judgeFiles(judge.Error, unbroken).Message; !strings.Contains(message, c.refusal) || !strings.Contains(message, "--allow-damaged") {
				t.Errorf("got %q, want %q and the flag", message, c.refusal)
			}
			if got := judgeFiles(judge.Pass, unbroken, "--allow-damaged").Coverage; math.Abs(got-c.coverage) > 0.01+c.tolerance {
				t.Errorf("the coverage is %v, want %v", got, c.coverage)
			}
			if c.coverage < 0.9 {
				judgeFiles(judge.Error, unbroken, "--allow-damaged", "--min-coverage", "0.9")
			}
			judgeFiles(judge.Fail, "position.speed < 9")
		})
	}
}
