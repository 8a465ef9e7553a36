package web

import (
	"bytes"
	"fmt"
	"html"
	"io/fs"
	"net/url"
	"path"
	"strings"
	"time"
	"unicode"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
	htmlrenderer "github.com/yuin/goldmark/v2/renderer/html"
	"github.com/yuin/goldmark/v2/text"

	"callboard/clients"
	"callboard/docs"
)

const manualPrefix = "manual/"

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

// manual holds the manual's sources, by their top folder in the source tree. It serves
// PATH.md, rendered, as manual/PATH.html, and other files as they are.
type manual map[string]fs.FS

func embeddedManual() manual { return manual{"docs": docs.Files, "clients": clients.Files} }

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
		if content, err = m.renderPage(source, content); err != nil {
			return nil, fmt.Errorf("rendering %s: %w", source, err)
		}
	}
	return memoryFile{Reader: bytes.NewReader(content), name: path.Base(name)}, nil
}

// readSource returns a file by its path in the source tree.
func (m manual) readSource(source string) ([]byte, error) {
	top, name, _ := strings.Cut(source, "/")
	if m[top] == nil {
		return nil, fs.ErrNotExist
	}
	return fs.ReadFile(m[top], name)
}

// renderPage returns a Markdown file as an HTML document. Raw HTML is omitted.
func (m manual) renderPage(source string, markdown []byte) ([]byte, error) {
	document := parser.New(parser.WithExtensions(extension.NewTableParser())).Parse(markdown)
	title := ""
	anchors := map[string]int{}
	for _, node := range descendants(document) {
		switch node := node.(type) {
		case *ast.Heading:
			heading := plainText(node, markdown)
			if title == "" {
				title = heading
			}
			node.SetAttribute("id", text.NewMultiLineValueFromString(nextAnchor(heading, anchors), text.IdentityDecoder))
		case *ast.Link:
			m.retarget(node, markdown, path.Dir(source))
		}
	}
	var page bytes.Buffer
	fmt.Fprintf(&page, manualFrame, html.EscapeString(title), strings.Repeat("../", strings.Count(source, "/")+1))
	renderer := htmlrenderer.New(htmlrenderer.WithExtensions(extension.NewTableHTMLRenderer()))
	if err := renderer.Render(&page, markdown, document); err != nil {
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
		switch part := node.(type) {
		case *ast.Text:
			plain.WriteString(part.Value.Value(markdown))
		case *ast.CodeSpan:
			plain.WriteString(part.Value.Value(markdown))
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
func (m manual) retarget(link *ast.Link, markdown []byte, folder string) {
	target, err := url.Parse(link.Destination.Value(markdown))
	if err != nil || target.IsAbs() || target.Path == "" {
		return
	}
	source := path.Join(folder, target.Path)
	if _, err := m.readSource(source); err != nil {
		parent := link.Parent()
		for link.HasChildren() {
			parent.InsertBefore(link, link.FirstChild())
		}
		parent.ReplaceChild(link, ast.NewText(text.NewSingleLineValueFromString(" ("+source+")", text.IdentityDecoder)))
		return
	}
	if stem, ok := strings.CutSuffix(target.Path, ".md"); ok {
		target.Path = stem + ".html"
		link.Destination = text.NewSingleLineValueFromString(target.String(), text.IdentityDecoder)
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
