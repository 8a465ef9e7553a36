package clipwriter

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"callboard/bridge/extensions/clip"
	"callboard/bridge/extensions/clip/folder"
	"callboard/internal/sorting"
	"callboard/internal/wake"
)

const (
	pendingClipsFile = "pending-clips.json"
	pendingSavePause = 50 * time.Millisecond // between two writes of that file
)

// ListPendingIn makes the writer list the unwritten clips in a directory, and report those that
// an earlier process left there. Call it before Start.
func (w *Writer) ListPendingIn(dir string) { w.pendingPath = filepath.Join(dir, pendingClipsFile) }

// opened notes a clip that has just been opened.
func (w *Writer) opened(c *clip.Clip) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.pending[c] = folder.Pending{Rule: c.Rule, Robot: c.Robot, Happened: c.Happened, Dir: c.Record().Dir}
	w.signalPending()
}

// removePending notes that a clip was written, or reported as lost.
func (w *Writer) removePending(c *clip.Clip) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.pending, c)
	w.signalPending()
}

func (w *Writer) signalPending() { wake.Signal(w.pendingChanged) }

// trackPending keeps the list on disk up to date until ctx ends. It has its own goroutine,
// because the list matters most when the writing of clips has stalled.
func (w *Writer) trackPending(ctx context.Context) {
	if w.pendingPath == "" {
		return
	}
	w.reportEarlierLosses()
	defer w.savePending()
	for ctx.Err() == nil {
		w.savePending()
		select {
		case <-time.After(pendingSavePause):
		case <-ctx.Done():
		}
		select {
		case <-w.pendingChanged:
		case <-ctx.Done():
		}
	}
}

func (w *Writer) savePending() {
	w.mu.Lock()
	clips := slices.Collect(maps.Values(w.pending))
	w.mu.Unlock()
	sorting.SortFunc(clips, func(a, b folder.Pending) int { return a.Happened.Compare(b.Happened) })
	if err := folder.SavePending(w.pendingPath, clips); err != nil {
		w.log.Warn("cannot save the list of pending clips; a crash could lose them without a report", "error", err)
	}
}

func (w *Writer) reportEarlierLosses() {
	lost, err := w.store.Lost(w.pendingPath)
	if err != nil {
		w.config.Logger.Warn("cannot read the list of pending clips; the previous process may have lost clips", "error", err)
	}
	for _, c := range lost {
		w.count(clipCount{clipsLost, c.Rule, lostCrash})
		w.config.Logger.Warn("clip lost", "rule", c.Rule, "robot", c.Robot, "event", c.Happened.UTC(), "error", "the previous process ended before it wrote the clip")
	}
}
