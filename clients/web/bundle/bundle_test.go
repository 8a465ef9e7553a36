//go:build !quick

package bundle

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"callboard/clients/web"
)

func read(t *testing.T, files fs.FS, name string) string {
	t.Helper()
	content, err := fs.ReadFile(files, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func TestWebUI(t *testing.T) {
	files := Of(web.FS())
	if code := read(t, files, scriptName); strings.Contains(code, "import(") || strings.Contains(code, `from"./`) {
		t.Error("the script loads further modules")
	}
	if !strings.Contains(read(t, files, scriptName+".map"), "page/chart.js") {
		t.Error("the source map lacks page/chart.js")
	}
	if count := strings.Count(read(t, files, indexName), `rel="stylesheet"`); count != 1 {
		t.Errorf("index.html has %d style sheets, want 1", count)
	}
}

func TestStylesKeepTheirOrder(t *testing.T) {
	files := Of(fstest.MapFS{
		indexName: {Data: []byte(`<link rel="stylesheet" href="b.css"><link rel="stylesheet" href="a.css">`)},
		"a.css":   {Data: []byte("a {}")},
		"b.css":   {Data: []byte("b {}")},
	})
	if got, want := read(t, files, stylesName), "/* b.css */\nb {}\n/* a.css */\na {}\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestBrokenModuleSparesEarlyHold(t *testing.T) {
	files := Of(fstest.MapFS{
		indexName:           {Data: []byte("index")},
		scriptName:          {Data: []byte(`import "./absent.js";`)},
		"page/earlyhold.js": {Data: []byte("hold")},
	})
	if _, err := files.Open(scriptName); err == nil || !strings.Contains(err.Error(), "absent.js") {
		t.Errorf("got %v, want an error that names absent.js", err)
	}
	if got := read(t, files, indexName) + " " + read(t, files, "page/earlyhold.js"); got != "index hold" {
		t.Errorf("got %q, want both files as they are", got)
	}
}
