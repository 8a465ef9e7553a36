package web

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const testedPage = "# A <i>page</i>\n\n" +
	"## `min_interval`, and *more*\n\n## Again\n\n## Again\n\n" +
	"[index](../README.md#top) [here](#again) [Stage](https://example.org/a.md) [the *alerts*](../alerts.yml) [bad](javascript:alert(1))\n\n" +
	"<script>alert(1)</script>\n\n" +
	"| a |\n| --- |\n| `x < 1` |\n"

// install writes a manual, and some files that are no part of it, into a folder.
func install(t *testing.T, folder string) {
	t.Helper()
	for name, content := range map[string]string{
		"README.md": "# Front", "docs/README.md": "# Index", "docs/start/page.md": testedPage, "clients/web/page.png": "picture",
		"NOTES.md": "private", "docs/alerts.yml": "private", "docs/raw.html": "private", "site/plan.png": "private",
	} {
		file := filepath.Join(folder, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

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
	if _, err := FS().Open(string(link[1])); err != nil {
		t.Error(err)
	}
	for _, c := range []struct{ what, executable, folder, module, want string }{
		{"a Debian package", "bin/callboard", "share/doc/callboard", "", ">Index</h1>"},
		{"a checkout", "build/callboard", ".", "module callboard\n", ">Index</h1>"},
		{"another project", "bin/callboard", ".", "module lab\n", "is not installed"},
		{"no manual", "bin/callboard", "elsewhere", "", "/usr/share/doc/callboard"},
	} {
		top := t.TempDir()
		install(t, filepath.Join(top, c.folder))
		if err := os.WriteFile(filepath.Join(top, "go.mod"), []byte(c.module), 0o644); err != nil {
			t.Fatal(err)
		}
		page := get(findManual(filepath.Join(top, c.executable)), string(link[1])).Body.String()
		if !strings.Contains(page, c.want) {
			t.Errorf("%s: no %q in\n%s", c.what, c.want, page)
		}
	}
}

func TestManualRendering(t *testing.T) {
	m := manual{folder: t.TempDir()}
	install(t, m.folder)
	page := get(m, "manual/docs/start/page.html").Body.String()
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

func TestManualServesNothingElse(t *testing.T) {
	top := t.TempDir()
	m := manual{folder: filepath.Join(top, "checkout")}
	install(t, top)
	install(t, m.folder)
	if err := os.Symlink("../../NOTES.md", filepath.Join(m.folder, "docs", "outside.md")); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"README.html": "text/html; charset=utf-8", "clients/web/page.png": "image/png"} {
		if got := get(m, "manual/"+name).Header().Get("Content-Type"); got != want {
			t.Errorf("%s: content type %q, want %q", name, got, want)
		}
	}
	for _, name := range []string{"", "docs", "README.md", "NOTES.html", "docs/../NOTES.html", "docs/alerts.yml", "docs/raw.html", "docs/outside.html", "site/plan.png"} {
		if _, err := m.Open("manual/" + name); !os.IsNotExist(err) {
			t.Errorf("%q: %v, want no such file", name, err)
		}
	}
}
