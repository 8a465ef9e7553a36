package web

import (
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
)

const testedPage = "# A <i>page</i>\n\n" +
	"## `min_interval`, and *more*\n\n## Again\n\n## Again\n\n" +
	"[index](../README.md#top) [here](#again) [Stage](https://example.org/a.md) [the *alerts*](../alerts.yml) [bad](javascript:alert(1))\n\n" +
	"<script>alert(1)</script>\n\n" +
	"| a |\n| --- |\n| `x < 1` |\n"

var testedManual = manual{"docs": fstest.MapFS{
	"README.md":     {Data: []byte("# Index")},
	"start/page.md": {Data: []byte(testedPage)},
}}

func get(m manual, path string) *httptest.ResponseRecorder {
	answer := httptest.NewRecorder()
	http.FileServerFS(m).ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/"+path, nil))
	return answer
}

func TestHelpLinksToManual(t *testing.T) {
	markup, err := Files.ReadFile("static/index.html")
	if err != nil {
		t.Fatal(err)
	}
	link := regexp.MustCompile(`id="manual" href="([^"]+)"`).FindSubmatch(markup)
	if link == nil {
		t.Fatal("index.html has no link to the manual")
	}
	if page, err := fs.ReadFile(FS(), string(link[1])); err != nil || !strings.Contains(string(page), ">Callboard manual</h1>") {
		t.Errorf("the link leads to %q, %v", page, err)
	}
}

// TestManualIsComplete looks for each page of docs, and for all that it links to or shows.
func TestManualIsComplete(t *testing.T) {
	files := FS()
	reference := regexp.MustCompile(` (?:href|src)="([^"#:]+)["#]`)
	targets := map[string]string{"manual/clients/PROTOCOL.html": "the index"}
	err := fs.WalkDir(os.DirFS("../.."), "docs", func(source string, _ fs.DirEntry, err error) error {
		stem, isPage := strings.CutSuffix(source, ".md")
		if err != nil || !isPage {
			return err
		}
		page, err := fs.ReadFile(files, manualPrefix+stem+".html")
		for _, match := range reference.FindAllSubmatch(page, -1) {
			targets[path.Join(manualPrefix, path.Dir(source), string(match[1]))] = source
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for target, source := range targets {
		if _, err := fs.Stat(files, target); err != nil {
			t.Errorf("%s: %v", source, err)
		}
	}
}

func TestManualRendering(t *testing.T) {
	page := get(testedManual, "manual/docs/start/page.html").Body.String()
	for _, want := range []string{
		`<title>A page · Callboard</title>`, `href="../../../manual.css"`,
		`id="min_interval-and-more"`, `id="again"`, `id="again-1"`,
		`href="../README.html#top"`, `href="#again"`, `href="https://example.org/a.md"`, ` the <em>alerts</em> (docs/alerts.yml) `,
		`<td><code>x &lt; 1</code></td>`,
	} {
		if !strings.Contains(page, want) {
			t.Errorf("no %q in\n%s", want, page)
		}
	}
	for _, unwanted := range []string{"<script", "<i>", "javascript:"} {
		if strings.Contains(page, unwanted) {
			t.Errorf("%q in\n%s", unwanted, page)
		}
	}
}

func TestNameThatIsNotUTF8IsNotFound(t *testing.T) {
	for _, name := range []string{"/manual/docs/%ff.html", "/%ff", "/page/%c3.js"} {
		answer := httptest.NewRecorder()
		http.FileServerFS(FS()).ServeHTTP(answer, httptest.NewRequest(http.MethodGet, name, nil))
		if answer.Code != http.StatusNotFound {
			t.Errorf("%s: got the status %d, want 404", name, answer.Code)
		}
	}
}

func TestManualServesNothingElse(t *testing.T) {
	for _, name := range []string{"", "docs", "docs/images", "docs/README.md", "docs/docs.go", "docs/../README.html", "clients/web/DESIGN.html"} {
		if _, err := embeddedManual().Open("manual/" + name); !os.IsNotExist(err) {
			t.Errorf("%q: %v, want no such file", name, err)
		}
	}
}
