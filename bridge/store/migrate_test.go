//go:build linux

package store

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/internal/testing/systemtest"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// killedFormat2 returns the configuration of a directory in which release 590578f was killed.
// TestReleasedStores in package bridge checks what clients receive from it.
func killedFormat2(t testing.TB) Config {
	return unpackRelease(t, "../testdata/releases/590578f/killed.zip")
}

func sameBoot(dir string) Config {
	return Config{Dir: dir, Broker: "b1", BootID: func() string { return "another boot" }, noSync: true}
}

func storeFiles(dir string) map[string]string {
	files := map[string]string{}
	for _, name := range []string{"marker", "spool.db", "tail-0", "tail-1"} {
		if b, err := os.ReadFile(filepath.Join(dir, name)); err == nil {
			files[name] = string(b)
		}
	}
	return files
}

// reopen returns a store's encoded records, the time of its last reading, and any loss.
func reopen(t *testing.T, c Config) (encoded []byte, last float64, lost string) {
	t.Helper()
	s, err := Open(c)
	must(t, err)
	restored := s.Restored()
	for _, r := range restored.Records {
		encoded, err = AppendRecord(encoded, r)
		must(t, err)
		if given, ok := r.(*api.GivenRecord); ok {
			last = given.Reading.Time
		}
	}
	must(t, s.Close())
	return encoded, last, restored.Why
}

// childMigrates takes "STEP:DIR" and kills itself at that step. Step 0 simulates a full disk.
func childMigrates(argument string) error {
	step, dir, _ := strings.Cut(argument, ":")
	left, err := strconv.Atoi(step)
	if left == 0 {
		err = limitFiles(8192)
	}
	if err != nil {
		return err
	}
	c := sameBoot(dir)
	c.step = func() {
		if left--; left == 0 {
			_ = unix.Kill(os.Getpid(), unix.SIGKILL)
			select {}
		}
	}
	_, err = Open(c)
	return err
}

func TestMigrationKilled(t *testing.T) {
	systemtest.Require(t)
	steps, whole := 0, killedFormat2(t)
	whole.step = func() { steps++ }
	original := storeFiles(whole.Dir)
	want, last, lost := reopen(t, whole)
	if last != 12 || lost != "" || steps < 13 {
		t.Fatalf("last reading %v, loss %q, %d steps", last, lost, steps)
	}
	for step := 0; step <= steps; step++ {
		c := killedFormat2(t)
		for _, at := range []int{step, 2} { // the recovery is killed too
			cmd, _ := child(t, "migrate", fmt.Sprint(at, ":", c.Dir))
			if err := cmd.Wait(); err == nil || at > 0 && cmd.ProcessState.Exited() {
				t.Fatalf("step %d was not interrupted: %v", at, err)
			}
			if now := storeFiles(c.Dir); now["marker"] == original["marker"] && !cmp.Equal(now, original) {
				t.Errorf("step %d: files changed before the commit", step)
			}
		}
		if got, _, lost := reopen(t, c); lost != "" || !cmp.Equal(want, got) {
			t.Errorf("step %d: the records differ, or there is a loss: %q", step, lost)
		}
		left, _ := os.ReadDir(c.Dir)
		if len(left) != 6 || !cmp.Equal(original, storeFiles(filepath.Join(c.Dir, originalDir))) {
			t.Errorf("step %d: expected the store and one intact original, found %v", step, left)
		}
	}
}

func TestMigrationReportsLoss(t *testing.T) {
	tails := func(edit func([]byte) []byte) func(*Config) {
		return func(c *Config) {
			for _, name := range tailNames {
				if b := storeFiles(c.Dir)[name]; b != "" {
					must(t, os.WriteFile(filepath.Join(c.Dir, name), edit([]byte(b)), 0o600))
				}
			}
		}
	}
	for _, test := range []struct {
		lost   string
		last   float64
		change func(*Config)
	}{
		{"", 11, tails(func(b []byte) []byte { return b[:len(b)-1] })},
		{"checksum is wrong", 11, tails(func(b []byte) []byte { b[len(b)-1]++; return b })},
		{"machine stopped", 12, func(c *Config) { c.BootID = func() string { return "rebooted" } }},
		{"marker is missing", 12, func(c *Config) { must(t, os.Remove(filepath.Join(c.Dir, "marker"))) }},
		{"it was damaged", 0, func(c *Config) { must(t, os.Truncate(filepath.Join(c.Dir, "spool.db"), 9000)) }},
	} {
		c := killedFormat2(t)
		test.change(&c)
		original := storeFiles(c.Dir)
		if _, last, lost := reopen(t, c); last != test.last || !strings.Contains(lost, test.lost) {
			t.Errorf("last reading %v, loss %q; expected %v, %q", last, lost, test.last, test.lost)
		}
		if _, _, lost := reopen(t, c); (lost == "") != (test.lost == "") {
			t.Errorf("%q: the next start reports %q", test.lost, lost)
		}
		if !cmp.Equal(original, storeFiles(filepath.Join(c.Dir, originalDir))) {
			t.Errorf("%q: the original was not kept", test.lost)
		}
	}
}

// A loss that the migration detects is still reported after a kill at any step.
func TestMigrationKilledKeepsLoss(t *testing.T) {
	systemtest.Require(t)
	for step, killed := 1, true; killed; step++ {
		c := killedFormat2(t)
		must(t, os.Remove(filepath.Join(c.Dir, "marker")))
		cmd, _ := child(t, "migrate", fmt.Sprint(step, ":", c.Dir))
		killed = cmd.Wait() != nil && !cmd.ProcessState.Exited()
		if _, last, lost := reopen(t, c); last != 12 || lost == "" {
			t.Errorf("step %d: last reading %v, loss %q", step, last, lost)
		}
	}
}

func TestMigrationAfterRollback(t *testing.T) {
	c := killedFormat2(t)
	original := storeFiles(c.Dir)
	want, _, _ := reopen(t, c)
	for name, content := range original {
		must(t, os.WriteFile(filepath.Join(c.Dir, name), []byte(content), 0o600))
	}
	if _, err := Open(Config{Dir: c.Dir, Broker: "b2"}); err == nil || !strings.Contains(err.Error(), `store of broker "b1"`) {
		t.Fatalf("another broker got %v", err)
	}
	if got, _, _ := reopen(t, c); !cmp.Equal(want, got) || !cmp.Equal(original, storeFiles(filepath.Join(c.Dir, "format-2.2"))) {
		t.Error("the second migration has other records, or did not keep its original")
	}
}

// FuzzFormat2Tail checks that any record that is read can be written in the current format.
func FuzzFormat2Tail(f *testing.F) {
	files := storeFiles(killedFormat2(f).Dir)
	f.Add([]byte(files["tail-0"] + files["tail-1"]))
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) >= format2Header {
			size := min(format2Header+int64(binary.BigEndian.Uint32(b)), int64(len(b)))
			binary.BigEndian.PutUint32(b[4:], crc32.Checksum(b[8:size], castagnoli))
		}
		batches, _ := parseFormat2Tail(b)
		for _, batch := range batches {
			for _, r := range batch.records {
				_, err := AppendRecord(nil, r)
				must(t, err)
			}
		}
	})
}
