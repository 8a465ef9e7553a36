package rosdef

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

var manifestName = regexp.MustCompile(`<name>\s*([\w-]+)\s*</name>`)

// folder is a directory tree with .msg files.
type folder struct {
	files func() map[string][]string // paths by type; the first call searches the tree
}

func openFolder(path string) (*folder, error) {
	if _, err := os.ReadDir(path); err != nil {
		return nil, err
	}
	root, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	search := func() map[string][]string {
		files := map[string][]string{}
		findMessages(root, files, map[string]bool{})
		return files
	}
	return &folder{sync.OnceValue(search)}, nil
}

// findMessages adds the .msg files below dir. It follows symbolic links, which
// are common in workspaces, and skips hidden and unreadable directories.
func findMessages(dir string, files map[string][]string, visited map[string]bool) {
	target, err := filepath.EvalSymlinks(dir)
	if err != nil || visited[target] {
		return
	}
	visited[target] = true
	entries, _ := os.ReadDir(dir)
	var packages []string
	if filepath.Base(dir) == "msg" {
		packages = packageNames(filepath.Dir(dir))
	}
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		name, isMessage := strings.CutSuffix(entry.Name(), ".msg")
		switch {
		case strings.HasPrefix(entry.Name(), "."):
		case isMessage && !entry.IsDir():
			for _, pkg := range packages {
				files[pkg+"/"+name] = append(files[pkg+"/"+name], path)
			}
		case entry.IsDir() || entry.Type()&os.ModeSymlink != 0:
			findMessages(path, files, visited)
		}
	}
}

// packageNames returns the name of a package's directory and, if it differs, the
// name in its package.xml.
func packageNames(dir string) []string {
	names := []string{filepath.Base(dir)}
	manifest, _ := readText(filepath.Join(dir, "package.xml")) // the file is optional
	if match := manifestName.FindStringSubmatch(manifest); match != nil {
		names = append(names, match[1])
	}
	return slices.Compact(names)
}

// readCopies reads a definition. A workspace may hold several copies, which must
// declare the same.
func readCopies(name string, paths []string) (section, error) {
	var first section
	for i, path := range paths {
		text, err := readText(path)
		switch {
		case err != nil:
			return section{}, err
		case i == 0:
			first = section{text, path}
		case !slices.Equal(declaredWords(text), declaredWords(first.text)):
			return section{}, fmt.Errorf("%s and %s define %s differently; pass a --msg-path that contains only one", first.origin, path, name)
		}
	}
	return first, nil
}

func declaredWords(text string) []string {
	var words []string
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		words = append(words, strings.Fields(line)...)
	}
	return words
}

// readText reads a file in UTF-8, or in UTF-16 with a byte order mark.
func readText(path string) (string, error) {
	if info, err := os.Stat(path); err == nil && (!info.Mode().IsRegular() || info.Size() > maxDefinition) {
		return "", fmt.Errorf("%s: expected a regular file of at most %d bytes", path, maxDefinition)
	}
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	text, err := io.ReadAll(transform.NewReader(file, unicode.BOMOverride(unicode.UTF8.NewDecoder())))
	return string(text), err
}
