package safetext

import (
	"io"
	"sync"
	"unicode/utf8"
)

// File is an output that may be a terminal.
type File interface {
	io.Writer
	Fd() uintptr
}

// Guard returns a file that applies Text to everything written to it. It is safe for
// concurrent use.
func Guard(f File) File { return &guard{File: f} }

// Raw returns w without its guard, for binary data and for the program's own colours and
// cursor movements. The caller must escape any foreign text.
func Raw(w io.Writer) io.Writer {
	if g, ok := w.(*guard); ok {
		return g.File
	}
	return w
}

type guard struct {
	File
	mu      sync.Mutex
	partial string // the start of a character that the next write completes
}

func (g *guard) Write(b []byte) (int, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	text := g.partial + string(b)
	end := max(0, len(text)-utf8.UTFMax)
	for utf8.FullRuneInString(text[end:]) {
		end++
	}
	g.partial = text[end:]
	if _, err := io.WriteString(g.File, Text(text[:end])); err != nil {
		return 0, err
	}
	return len(b), nil
}
