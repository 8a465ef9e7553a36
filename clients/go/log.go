package callboard

import (
	"context"
	"log/slog"
)

// visibleLogger returns the logger for a problem that has no other route to the user.
func visibleLogger(configured *slog.Logger) *slog.Logger {
	if configured.Enabled(context.Background(), slog.LevelError) {
		return configured
	}
	return slog.Default()
}
