// Package repeats keeps a warning that recurs for hours from filling the log.
package repeats

import (
	"log/slog"
	"time"

	"callboard/internal/lograte"
)

const warnInterval = 10 * time.Minute

// Log warns of a subject at most once in ten minutes, and logs the occurrences in between at the
// debug level. The next warning counts those in its attribute repeats. It is not safe for concurrent use.
type Log struct {
	warnings *lograte.Log
	debug    *slog.Logger
	subjects map[string]subject
}

type subject struct {
	warnedAt time.Time
	repeats  int
}

// New returns a Log that knows no subjects.
func New(warnings *lograte.Log, debug *slog.Logger) *Log {
	return &Log{warnings: warnings, debug: debug, subjects: map[string]subject{}}
}

// Warn logs an occurrence of the subject that key identifies.
func (l *Log) Warn(key, message string, attrs ...any) {
	last, known := l.subjects[key]
	if known && time.Since(last.warnedAt) < warnInterval {
		last.repeats++
		l.subjects[key] = last
		l.debug.Debug(message, attrs...)
		return
	}
	if last.repeats > 0 {
		attrs = append(attrs, "repeats", last.repeats)
	}
	l.subjects[key] = subject{warnedAt: time.Now()}
	l.warnings.Warn(message, attrs...)
}

// Reset makes the next occurrence of every subject a warning.
func (l *Log) Reset() { clear(l.subjects) }
