package commandtest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	FencedBlock    = regexp.MustCompile("(?m)((?:^<!-- .* -->\n)*)^ *```(\\w*)\n((?s:.*?))^ *```$")
	BlockDirective = regexp.MustCompile(`^<!-- (?:(given|expect|without|rare|fails|skip): (.+)|(fails|continue|checkout|empty-folder)) -->\n$`)
)

// ManualPages returns the paths of the pages whose examples are tested.
func ManualPages(t *testing.T) []string {
	t.Helper()
	var pages []string
	err := filepath.WalkDir("../../../../../docs", func(path string, _ fs.DirEntry, err error) error {
		if err == nil && filepath.Ext(path) == ".md" && !strings.HasPrefix(ReadMarkdown(t, path), "<!-- Generated") {
			pages = append(pages, path)
		}
		return err
	})
	if err != nil || len(pages) == 0 {
		t.Fatalf("no pages in docs: %v", err)
	}
	return append(pages, "../../../../../README.md")
}

func ReadMarkdown(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
