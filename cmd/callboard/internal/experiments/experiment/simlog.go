package experiment

import (
	"fmt"
	"log/slog"
	"strings"
)

// simulatorLog keeps the simulator's first warning, such as an unreachable goal, and counts the rest.
type simulatorLog struct {
	count int
	first string
}

func (l *simulatorLog) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{Level: slog.LevelWarn, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey || a.Key == slog.LevelKey {
			return slog.Attr{}
		}
		return a
	}}))
}

// Write takes one record.
func (l *simulatorLog) Write(b []byte) (int, error) {
	if l.count++; l.count == 1 {
		l.first = strings.TrimSpace(strings.TrimPrefix(string(b), "msg="))
	}
	return len(b), nil
}

func (l *simulatorLog) warnings() []string {
	if l.count == 0 {
		return nil
	}
	return []string{fmt.Sprintf("simulator warning 1 of %d: %s", l.count, l.first)}
}
