package rig

import (
	"log/slog"
	"strings"
	"sync"
)

// Log collects a program's output. It is safe for concurrent use.
type Log struct {
	mu   sync.Mutex
	text strings.Builder
}

// NewLog returns a log whose end is printed if the test fails.
func (r *Rig) NewLog(name string) *Log {
	const printed = 4000 // bytes
	l := &Log{}
	r.Cleanup(func() {
		if text := l.String(); r.Failed() && text != "" {
			r.Logf("%s:\n%s", name, text[max(0, len(text)-printed):])
		}
	})
	return l
}

// Write implements io.Writer.
func (l *Log) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

// String returns all output so far.
func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// Logger returns a logger that writes to the log.
func (l *Log) Logger() *slog.Logger { return slog.New(slog.NewTextHandler(l, nil)) }
