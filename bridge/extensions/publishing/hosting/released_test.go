package hosting

import (
	"archive/zip"
	"encoding/json"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
)

// TestReleasedKeys checks that the keys which a release has stored are read without loss.
func TestReleasedKeys(t *testing.T) {
	files, _ := filepath.Glob("../../../testdata/releases/*/events/killed.zip")
	if len(files) == 0 {
		t.Fatal("found no release's events")
	}
	kinds := map[string]func() any{
		robotPrefix:    func() any { return new(storedRobot) },
		eventPrefix:    func() any { return new(event) },
		missPrefix:     func() any { return new(miss) },
		handoverPrefix: func() any { return new(handover) },
	}
	for _, file := range files {
		keys := readReleasedKeys(t, file)
		for prefix, newValue := range kinds {
			count := 0
			for _, key := range keys {
				key = key[strings.LastIndex(key, "\t")+1:] // an event follows its robot and device
				value := newValue()
				if !decodeKey(key, prefix, value) {
					continue
				}
				count++
				if encoded := encodeKey(prefix, value); encoded != key {
					t.Errorf("%s: %s was read as %s", file, key, encoded)
				}
			}
			if count == 0 {
				t.Errorf("%s: no key is read as %q", file, prefix)
			}
		}
	}
}

func readReleasedKeys(t *testing.T, file string) (keys []string) {
	t.Helper()
	archive, err := zip.OpenReader(file)
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	text, err := fs.ReadFile(archive, "keys.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &keys); err != nil {
		t.Fatal(err)
	}
	return keys
}
