package callboard

import (
	"log/slog"
	"sync"
)

// maxWarnings bounds the memory of a warningLog.
const maxWarnings = 1024

// warningLog logs each of the broker's warnings once.
type warningLog struct {
	mu     sync.Mutex
	logged map[string]bool
}

func (w *warningLog) add(log *slog.Logger, warnings []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, warning := range warnings {
		if w.logged[warning] {
			continue
		}
		if w.logged == nil || len(w.logged) == maxWarnings {
			w.logged = map[string]bool{}
		}
		w.logged[warning] = true
		visibleLogger(log).Warn("warning from the broker", "warning", warning)
	}
}
