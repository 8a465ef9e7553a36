package web

import (
	"bytes"
	"io/fs"
	"path"
	"sync"
)

// WithGenerated returns files with one file added or replaced. generate runs once, when the file is first opened.
func WithGenerated(files fs.FS, name string, generate func() ([]byte, error)) fs.FS {
	return both{generated{name: name, content: sync.OnceValues(generate)}, files}
}

// generated is a file system with one file, and no folders.
type generated struct {
	name    string
	content func() ([]byte, error)
}

// Open implements fs.FS.
func (g generated) Open(name string) (fs.File, error) {
	if name != g.name {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	content, err := g.content()
	if err != nil {
		return nil, err
	}
	return memoryFile{Reader: bytes.NewReader(content), name: path.Base(name)}, nil
}
