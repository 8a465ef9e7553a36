// Package web is the page that a broker serves at /: the world and its robots
// moving, a box for conditions, and the notifications as they come. Plain ES
// modules, which package bundle joins at run time; nothing is loaded from elsewhere, and there is
// no inline script, so its Content-Security-Policy allows only its own scripts. It stands on the client
// library of package js. See DESIGN.md.
package web

import (
	"embed"
	"errors"
	"io/fs"
	"strings"

	"callboard/clients/js"
	"callboard/internal/sorting"
)

// Files holds the folder static.
//
//go:embed static
var Files embed.FS

// FS returns the page's files, rooted where index.html is, and among them those of
// the client library. The manual is under manual/, which is not listed.
func FS() fs.FS {
	root, err := fs.Sub(Files, "static")
	if err != nil {
		panic(err) // "static" is a valid path: fs.Sub fails for nothing else
	}
	return both{withDigest(both{root, js.Files}), embeddedManual()}
}

// both is two file systems in one. Of a name that both have, the first one's counts.
type both [2]fs.FS

// Open implements fs.FS.
func (b both) Open(name string) (fs.File, error) {
	if !fs.ValidPath(name) { // a file server would answer fs.ErrInvalid with status 500
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	f, err := b[0].Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return b[1].Open(name)
	}
	return f, err
}

// ReadDir implements fs.ReadDirFS.
func (b both) ReadDir(name string) ([]fs.DirEntry, error) {
	var all []fs.DirEntry
	var errs []error
	for _, one := range b {
		entries, err := fs.ReadDir(one, name)
		all, errs = append(all, entries...), append(errs, err)
	}
	if len(all) == 0 {
		return nil, errors.Join(errs...)
	}
	sorting.SortFunc(all, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return all, nil
}
