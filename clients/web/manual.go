package web

import (
	"bytes"
	"fmt"
	"html"
	"io/fs"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"
)

const (
	manualPrefix = "manual/"
	manualIndex  = "docs/README.md"
)

// noManual takes the place of the index if no manual is on disk.
const noManual = "# The manual is not installed\n\n" +
	"The broker found no manual beside its executable. The manual starts at `docs/README.md` in Callboard's source tree. " +
	"The Debian package installs it in `/usr/share/doc/callboard`.\n\n" +
	"`callboard help` describes the commands, and `callboard help conditions` the condition language.\n"

const manualFrame = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>%[1]s · Callboard</title>
<link rel="icon" href="%[2]sicon.svg" type="image/svg+xml">
<link rel="stylesheet" href="%[2]sstyle.css">
<link rel="stylesheet" href="%[2]smanual.css">
<nav><a href="%[2]smanual/docs/README.html">Manual</a> <a href="%[2]s">Web UI</a></nav>
<main>
`

// manual serves the manual from disk: manual/PATH.html is PATH.md, rendered, and
// pictures are served as they are. It is not embedded, because docs holds no Go file.
type manual struct {
	folder string // holds docs/README.md; empty if no manual is installed
}

// findManual looks for the manual of an executable in a Debian package, and then in a checkout.
func findManual(executable string) manual {
	parent := filepath.Dir(filepath.Dir(executable))
	folders := []string{filepath.Join(parent, "share", "doc", "callboard")}
	if isCheckout(parent) {
		folders = append(folders, parent)
	}
	for _, folder := range folders {
		if _, err := os.Stat(filepath.Join(folder, manualIndex)); err == nil {
			return manual{folder: folder}
		}
	}
	return manual{}
}

// isCheckout tells Callboard's source from another project that happens to hold the executable.
func isCheckout(folder string) bool {
	module, err := os.ReadFile(filepath.Join(folder, "go.mod"))
	return err == nil && slices.Contains(strings.Split(strings.ReplaceAll(string(module), "\r", ""), "\n"), "module callboard")
}

// Open implements fs.FS. It opens no folders.
func (m manual) Open(name string) (fs.File, error) {
	notFound := &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	source, ok := strings.CutPrefix(name, manualPrefix)
	if !ok || path.Ext(source) == ".md" {
		return nil, notFound
	}
	stem, isPage := strings.CutSuffix(source, ".html")
	if isPage {
		source = stem + ".md"
	}
	content, err := m.readSource(source)
	if err != nil {
		return nil, notFound
	}
	if isPage {
		if content, err = renderPage(source, content); err != nil {
			return nil, fmt.Errorf("rendering %s: %w", source, err)
		}
	}
	return memoryFile{Reader: bytes.NewReader(content), name: path.Base(name)}, nil
}

func (m manual) readSource(source string) ([]byte, error) {
	if m.folder == "" && source == manualIndex {
		return []byte(noManual), nil
	}
	if m.folder == "" || !isInManual(source) {
		return nil, fs.ErrNotExist
	}
	root, err := os.OpenRoot(m.folder)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return root.ReadFile(source)
}

// isInManual reports whether a file is served. A checkout may hold a user's tokens and recordings too.
func isInManual(source string) bool {
	if source == "README.md" || source == "CHANGELOG.md" {
		return true
	}
	if !fs.ValidPath(source) || strings.Contains(source, `\`) {
		return false
	}
	isInFolder := strings.HasPrefix(source, "docs/") || strings.HasPrefix(source, "clients/")
	return isInFolder && slices.Contains([]string{".md", ".png", ".jpg", ".svg"}, path.Ext(source))
}

// renderPage returns a Markdown file as an HTML document. Raw HTML is omitted.
func renderPage(source string, markdown []byte) ([]byte, error) {
	converter := goldmark.New(goldmark.WithExtensions(extension.Table))
	document := converter.Parser().Parse(text.NewReader(markdown))
	title := ""
	anchors := map[string]int{}
	for _, node := range descendants(document) {
		switch node := node.(type) {
		case *ast.Heading:
			heading := plainText(node, markdown)
			if title == "" {
				title = heading
			}
			node.SetAttributeString("id", nextAnchor(heading, anchors))
		case *ast.Link:
			retarget(node, path.Dir(source))
		}
	}
	var page bytes.Buffer
	fmt.Fprintf(&page, manualFrame, html.EscapeString(title), strings.Repeat("../", strings.Count(source, "/")+1))
	if err := converter.Renderer().Render(&page, markdown, document); err != nil {
		return nil, err
	}
	page.WriteString("</main>\n")
	return page.Bytes(), nil
}

func descendants(parent ast.Node) []ast.Node {
	var all []ast.Node
	for child := parent.FirstChild(); child != nil; child = child.NextSibling() {
		all = append(all, child)
		all = append(all, descendants(child)...)
	}
	return all
}

func plainText(parent ast.Node, markdown []byte) string {
	var plain strings.Builder
	for _, node := range descendants(parent) {
		if part, ok := node.(*ast.Text); ok {
			plain.Write(part.Value(markdown))
		}
	}
	return plain.String()
}

// nextAnchor returns the anchor that GitHub gives a heading, and counts it in used.
func nextAnchor(heading string, used map[string]int) string {
	anchor := strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-', r == '_', unicode.IsLetter(r), unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, heading)
	earlier := used[anchor]
	used[anchor]++
	if earlier > 0 {
		return fmt.Sprintf("%s-%d", anchor, earlier)
	}
	return anchor
}

// retarget points a relative link at the rendered page. A link to a file that is not
// served becomes its text, followed by the file's path.
func retarget(link *ast.Link, folder string) {
	target, err := url.Parse(string(link.Destination))
	if err != nil || target.IsAbs() || target.Path == "" {
		return
	}
	source := path.Join(folder, target.Path)
	if !isInManual(source) {
		parent := link.Parent()
		for link.HasChildren() {
			parent.InsertBefore(parent, link, link.FirstChild())
		}
		parent.ReplaceChild(parent, link, ast.NewString([]byte(" ("+source+")")))
		return
	}
	if stem, ok := strings.CutSuffix(target.Path, ".md"); ok {
		target.Path = stem + ".html"
		link.Destination = []byte(target.String())
	}
}

// memoryFile is an fs.File that can seek, as http.FileServerFS requires, and its own fs.FileInfo.
type memoryFile struct {
	*bytes.Reader
	name string
}

func (f memoryFile) Stat() (fs.FileInfo, error) { return f, nil }
func (f memoryFile) Name() string               { return f.name }
func (memoryFile) Close() error                 { return nil }
func (memoryFile) Mode() fs.FileMode            { return 0o444 }
func (memoryFile) ModTime() time.Time           { return time.Time{} }
func (memoryFile) IsDir() bool                  { return false }
func (memoryFile) Sys() any                     { return nil }
