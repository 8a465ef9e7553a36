// Package compat tests that the tree still offers everything that the last release did.
// The baselines in testdata describe that release, and additions.txt lists the names exported since.
package compat

import (
	"bytes"
	"compress/gzip"
	"flag"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/player/systemtest"
)

const root = "../../../../.."

var release = flag.String("release", "", "rewrite the baselines from the release whose source is in this absolute `directory`")

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	check(t, err)
	return string(content)
}

// baseline returns a file in testdata. With -release, describe rewrites it first.
func baseline(t *testing.T, name string, describe func(tree string) string) string {
	t.Helper()
	systemtest.Require(t)
	path, compressed := filepath.Join("testdata", name), strings.HasSuffix(name, ".gz")
	if *release != "" {
		content := []byte(describe(*release))
		if compressed {
			var buffer bytes.Buffer
			w := gzip.NewWriter(&buffer)
			_, err := w.Write(content)
			check(t, err)
			check(t, w.Close())
			content = buffer.Bytes()
		}
		check(t, os.WriteFile(path, content, 0o644))
	}
	if !compressed {
		return read(t, path)
	}
	r, err := gzip.NewReader(strings.NewReader(read(t, path)))
	check(t, err)
	content, err := io.ReadAll(r)
	check(t, err)
	return string(content)
}

// watch lists a directory that only a subprocess reads, so that a change in it
// invalidates Go's test cache.
func watch(t *testing.T, path ...string) {
	t.Helper()
	_, err := os.ReadDir(filepath.Join(path...))
	check(t, err)
}
