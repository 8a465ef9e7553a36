//go:build linux

package store

import (
	"archive/zip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/bridge/store/migration"
	"callboard/internal/testing/systemtest"

	"github.com/google/go-cmp/cmp"
	"go.etcd.io/bbolt"
)

// unpackRelease returns the configuration of the first data directory in a release's archive.
func unpackRelease(t testing.TB, file string) Config {
	archive, err := zip.OpenReader(file)
	must(t, err)
	dir := t.TempDir()
	must(t, errors.Join(os.CopyFS(dir, archive), archive.Close()))
	return sameBoot(filepath.Join(dir, "A"))
}

// contentOf opens a store, and returns its condensed records, their values, and any loss.
func contentOf(t *testing.T, c Config) (encoded []byte, values api.Spaces, lost string) {
	t.Helper()
	s, err := Open(c)
	must(t, err)
	restored := s.Restored()
	all, err := s.Snapshot()
	must(t, errors.Join(err, s.Close()))
	values = valuesIn(all.Records)
	if diff := cmp.Diff(values, valuesIn(restored.Records)); diff != "" {
		t.Errorf("values (-stored +restored):\n%s", diff)
	}
	for _, r := range all.Records {
		encoded, err = AppendRecord(encoded, r)
		must(t, err)
	}
	return encoded, values, restored.Why
}

func valuesIn(records []api.Record) api.Spaces {
	values := api.Spaces{}
	for _, r := range records {
		if put, isPut := r.(*api.PutRecord); isPut {
			values.Put(put)
		}
	}
	return values
}

// Each release's directories have the same content after a kill at any step of their migration.
func TestValueMigrationKilled(t *testing.T) {
	systemtest.Require(t)
	files, _ := filepath.Glob("../testdata/releases/*/*.zip")
	nested, _ := filepath.Glob("../testdata/releases/*/*/*.zip")
	found := map[api.Space]bool{}
	for _, file := range append(files, nested...) {
		if strings.Contains(file, "590578f") { // see TestMigrationKilled
			continue
		}
		steps := 0
		whole := unpackRelease(t, file)
		whole.step = func() { steps++ }
		want, values, wantLost := contentOf(t, whole)
		if steps < 4 || values[api.SpaceUnread] != nil {
			t.Errorf("%s: %d steps, and the unread values %v", file, steps, values[api.SpaceUnread])
		}
		for space := range values {
			found[space] = true
		}
		for step := 1; step <= steps; step++ {
			c := unpackRelease(t, file)
			for _, at := range []int{step, 2} { // the recovery is killed too
				cmd, _ := child(t, "migrate", fmt.Sprint(at, ":", c.Dir))
				if err := cmd.Wait(); err == nil || cmd.ProcessState.Exited() {
					t.Fatalf("%s: step %d was not interrupted: %v", file, at, err)
				}
			}
			if got, _, lost := contentOf(t, c); lost != wantLost || !cmp.Equal(want, got) {
				t.Errorf("%s, step %d: the records differ, or the loss is %q and not %q", file, step, lost, wantLost)
			}
		}
	}
	delete(found, api.SpaceSent) // no release left one: a limit of sent numbers lasts only until its client returns
	if len(found) != 13 {
		t.Errorf("the releases have values in only these spaces: %v", found)
	}
}

// If the first commit fails, the broker appends to the tails. Its changes must outlast the repeated conversion.
func TestChangesFollowAnUncommittedMigration(t *testing.T) {
	c := sameBoot(t.TempDir())
	s, err := Open(c)
	must(t, err)
	stop := func(robot string) *migration.Told {
		return &migration.Told{RosterRecord: api.RosterRecord{Source: "\x01stops", Version: 1, Robot: robot, IsListed: true}}
	}
	must(t, s.db.Update(func(tx *bbolt.Tx) error {
		_, errBucket := tx.CreateBucket(bucketTold)
		value, errValue := appendFields(nil, stop("r0"))
		return errors.Join(errBucket, errValue, put(tx, bucketTold, []byte("r0"), value))
	}))
	s.Append([]api.Record{stop("r1"), stop("r2")})
	s.Append(api.Values{"r0\t\t": "", "r1\t\t": "{}"}.Records(api.SpaceStops))
	must(t, s.closeFiles())

	want := api.Spaces{api.SpaceStops: {"r1\t\t": "{}", "r2\t\t": `{"robot":"r2","owed":true}`}}
	for range 2 {
		if _, got, _ := contentOf(t, c); !cmp.Equal(want, got) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestValuesOfAnySize(t *testing.T) {
	c := sameBoot(t.TempDir())
	long := strings.Repeat("1", 2*bbolt.MaxKeySize)
	stored := api.Values{}
	for _, want := range []api.Values{{long: "1", long + "2": long, "a": "1"}, {long: "2", "": "3"}} {
		s, err := Open(c)
		must(t, err)
		s.Append(stored.ChangesTo(want).Records(api.SpaceRecords))
		must(t, s.Close())
		_, got, _ := contentOf(t, c)
		if stored = got[api.SpaceRecords]; !cmp.Equal(want, stored) {
			t.Errorf("%d values came back, or other ones than the %d that were stored", len(stored), len(want))
		}
	}
}
