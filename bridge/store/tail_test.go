package store

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"callboard/bridge/overlay/api"
)

// killedFile is a file in memory. It calls killed wherever a kill could leave it: behind each
// page that is written.
type killedFile struct {
	b      []byte
	killed func()
}

func (f *killedFile) WriteAt(b []byte, at int64) (int, error) {
	for rest, at := b, int(at); len(rest) > 0; {
		n := min(len(rest), pageSize-at%pageSize)
		f.b = append(f.b, make([]byte, max(0, at+n-len(f.b)))...)
		copy(f.b[at:], rest[:n])
		rest, at = rest[n:], at+n
		f.killed()
	}
	return len(b), nil
}

func (f *killedFile) Truncate(size int64) error { f.b = f.b[:size]; f.killed(); return nil }
func (f *killedFile) Close() error              { return nil }
func (f *killedFile) Name() string              { return "tail" }

// TestTailKilled: wherever its writer is killed, a tail has all batches that were written,
// perhaps the one under way, and no damage; also where it is written over.
func TestTailKilled(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var before, after [][]byte // the bodies that it has, before and after the present step
		file := &killedFile{}
		has := func(want [][]byte) bool {
			batches, _, damage := parseTail(file.b)
			if damage != nil {
				t.Fatal(damage)
			}
			return slices.EqualFunc(batches, want, func(b batch, body []byte) bool {
				return bytes.Equal(b.records[0].(*api.TaskAnsweredRecord).Body, body)
			})
		}
		file.killed = func() {
			if !has(before) && !has(after) {
				t.Fatal("it has neither what it had nor what it will have")
			}
		}
		now, number := time.Now(), uint64(0)
		tail := &tail{file: file, busyAt: now}
		sizes := rapid.OneOf(rapid.IntRange(0, 40), rapid.IntRange(4000, 4096), rapid.IntRange(longBody-1, longBody+1))
		for range rapid.IntRange(1, 16).Draw(t, "steps") {
			var err error
			if step := rapid.IntRange(0, 9).Draw(t, "step"); step < 3 {
				after = nil
				err = tail.recycle(now.Add(time.Duration(step) * keepTail * 2 / 3))
			} else {
				number++
				body := bytes.Repeat([]byte{byte(number)}, sizes.Draw(t, "size"))
				after = append(slices.Clone(before), body)
				var d draft
				d.begin()
				d.b, _ = appendRecord(d.b, &api.TaskAnsweredRecord{Number: number, Body: body}, &d.bodies)
				err = tail.write(&d, number)
			}
			if before = after; err != nil || !has(after) {
				t.Fatalf("after a step it lacks something, or has more; error: %v", err)
			}
		}
	})
}

// TestTailShrinks: a tail gives its pages back once it is busy no more.
func TestTailShrinks(t *testing.T) {
	file := &killedFile{killed: func() {}}
	tail, now := &tail{file: file}, time.Now()
	d := draft{b: make([]byte, busyTail)}
	if err := tail.write(&d, 1); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		after time.Duration
		want  int
	}{{0, busyTail}, {keepTail, busyTail}, {keepTail + 1, 0}} {
		if err := tail.recycle(now.Add(step.after)); err != nil || len(file.b) != step.want {
			t.Errorf("after %v the file has %d bytes, expected %d; error: %v", step.after, len(file.b), step.want, err)
		}
	}
}
