// Package releasetest reads the values that releases have stored, for the tests of their owners.
package releasetest

import (
	"archive/zip"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/bridge/store"
)

// Values returns the values of the first data directory of each archive, in some folders of bridge/testdata/releases.
func Values(t *testing.T, folders ...string) map[string]api.Spaces {
	t.Helper()
	byFile := map[string]api.Spaces{}
	for _, folder := range folders {
		files, _ := filepath.Glob(filepath.Join(releasesDir(t), "*", folder, "*.zip")) // the pattern is valid
		for _, file := range files {
			values, err := readArchive(file, t.TempDir())
			if err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			byFile[file] = values
		}
	}
	return byFile
}

// releasesDir finds the folder from that of a package below bridge.
func releasesDir(t *testing.T) string {
	for depth := range 8 {
		dir := strings.Repeat("../", depth) + "testdata/releases"
		if _, err := os.Stat(dir); err == nil {
			return dir
		}
	}
	t.Fatal("found no testdata/releases above the package")
	return ""
}

func readArchive(file, dir string) (api.Spaces, error) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(os.CopyFS(dir, archive), archive.Close()); err != nil {
		return nil, err
	}
	opened, err := store.Open(store.Config{Dir: filepath.Join(dir, "A"), Broker: "b1"})
	if err != nil {
		return nil, err
	}
	values := api.Spaces{}
	for _, r := range opened.Restored().Records {
		if put, isPut := r.(*api.PutRecord); isPut {
			values.Put(put)
		}
	}
	return values, opened.Close()
}

// ExpectKeys checks that a space has values, that a T holds all of each, and that keyOf, unless it is nil, returns its key.
func ExpectKeys[T any](t *testing.T, byFile map[string]api.Spaces, space api.Space, keyOf func(T) string) {
	t.Helper()
	count := 0
	for file, values := range byFile {
		for key, value := range values[space] {
			count++
			var decoded T
			err := json.Unmarshal([]byte(value), &decoded)
			if again := api.EncodeValue(decoded); err != nil || !IsSameJSON(value, again) {
				t.Errorf("%s: %s was read as %s, with the error %v", file, value, again, err)
			} else if keyOf != nil && keyOf(decoded) != key {
				t.Errorf("%s: the key %q would be replaced as %q", file, key, keyOf(decoded))
			}
		}
	}
	if count == 0 {
		t.Errorf("no release has a value in the space %q", space)
	}
}

// IsSameJSON reports whether two texts are valid, and differ only in spacing and the order of fields.
func IsSameJSON(a, b string) bool {
	var values [2]any
	for i, text := range []string{a, b} {
		decoder := json.NewDecoder(strings.NewReader(text))
		decoder.UseNumber()
		if decoder.Decode(&values[i]) != nil {
			return false
		}
	}
	return reflect.DeepEqual(values[0], values[1])
}
