package web

import (
	"io/fs"
	"testing"
	"testing/fstest"
)

func TestDigestCoversEveryFile(t *testing.T) {
	markup, err := Files.ReadFile("static/index.html")
	if err != nil {
		t.Fatal(err)
	}
	indexWith := func(module string) string {
		index, err := fs.ReadFile(withDigest(fstest.MapFS{"index.html": {Data: markup}, "page/a.js": {Data: []byte(module)}}), "index.html")
		if err != nil {
			t.Fatal(err)
		}
		return string(index)
	}
	before := indexWith("old")
	if indexWith("old") != before {
		t.Error("the same files have another digest")
	}
	if indexWith("new") == before {
		t.Error("a changed module leaves the digest as it was")
	}
}
