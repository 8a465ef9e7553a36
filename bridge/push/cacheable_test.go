package push

import (
	"compress/gzip"
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/fstest"

	"callboard/bridge/clientapi"
)

func withHeader(name, value string) func(*http.Request) {
	return func(r *http.Request) { r.Header.Set(name, value) }
}

// startWithContent serves the same content as a page, a script, the words and a floor plan.
func startWithContent(t *testing.T, content string) *started {
	return start(t, Config{
		Page:  fstest.MapFS{"index.html": {Data: []byte(content)}, "app.js": {Data: []byte(content)}},
		Words: func() any { return content },
		World: func(context.Context, string, clientapi.Grant) ([]byte, bool) { return []byte(content), true },
	})
}

var cacheablePaths = []string{"/", "/app.js", "/api/words", "/api/worlds/cave"}

func TestCacheEndsWithUpgrade(t *testing.T) {
	old := startWithContent(t, "old")
	restarted := startWithContent(t, "old")
	upgraded := startWithContent(t, "new")
	for _, path := range cacheablePaths {
		_, _, header := old.get(t, path, nil)
		if got := header.Get("Cache-Control"); got != "private, no-cache" {
			t.Errorf("%s: Cache-Control %q lets a browser use it without asking", path, got)
		}
		cached := withHeader("If-None-Match", header.Get("ETag"))
		if status, _, _ := restarted.get(t, path, cached); status != http.StatusNotModified {
			t.Errorf("%s after a restart: %d, want 304", path, status)
		}
		if status, body, _ := upgraded.get(t, path, cached); status != http.StatusOK || !strings.Contains(body, "new") {
			t.Errorf("%s after an upgrade: %d %q", path, status, body)
		}
	}
}

func TestCompression(t *testing.T) {
	content := strings.Repeat("robot ", minCompressed)
	s := startWithContent(t, content)
	for accepted, want := range map[string]string{"gzip, deflate, br": "gzip", "br, GZIP;q=0.5": "gzip", "gzip; q=0": "", "identity": ""} {
		for _, path := range cacheablePaths {
			_, body, header := s.get(t, path, withHeader("Accept-Encoding", accepted))
			if header.Get("Content-Encoding") != want || header.Get("Vary") != "Accept-Encoding" {
				t.Fatalf("%s for %q: %v, want the encoding %q", path, accepted, header, want)
			}
			if want == "gzip" {
				body = gunzipped(t, body)
			}
			if !strings.Contains(body, content) {
				t.Errorf("%s for %q: %.40q", path, accepted, body)
			}
		}
	}
}

func gunzipped(t *testing.T, compressed string) string {
	t.Helper()
	r, err := gzip.NewReader(strings.NewReader(compressed))
	if err != nil {
		t.Fatal(err)
	}
	plain, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(plain)
}
