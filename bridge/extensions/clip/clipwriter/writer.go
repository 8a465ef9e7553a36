// Package clipwriter writes the clips of a broker's rules to disk, and accounts for those that it loses.
package clipwriter

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/extensions/clip"
	"callboard/bridge/extensions/clip/folder"
	"callboard/bridge/recording"
	"callboard/internal/concurrent"
	"callboard/internal/lograte"
	"callboard/internal/metric"
	"callboard/internal/sorting"
	"callboard/internal/wake"
)

const (
	defaultClipMemory = 256 << 20
	maxWaitingClips   = 10_000
	lastClipsTime     = 10 * time.Second // for which a shutdown waits for the disk
)

// Reasons for which a clip is lost.
const (
	lostSlow  = "slow"
	lostError = "error"
	lostKeep  = "keep"
	lostCrash = "crash"
)

// Config is what a Writer needs.
type Config struct {
	Memory  int64                                        // bytes of clips in memory; default 256 MiB
	Files   func(world string) (*recording.World, error) // returns what to attach to a clip; default: nothing
	Now     func() int64                                 // µs, Unix
	Arrival bool                                         // ticks are in arrival time
	Logger  *slog.Logger
}

// Writer writes the clips of all robots on a goroutine of its own, so that nothing else waits
// for the disk. The buffers and the clips that wait each have half of Config.Memory.
type Writer struct {
	config Config
	log    *lograte.Log                      // for what can happen with each clip
	rules  concurrent.Pointer[[]config.Rule] // those that record
	pool   clip.Pool
	store  folder.Store
	wake   chan struct{} // holds one

	checked *[]config.Rule // whose folders were checked last; it belongs to the goroutine

	pendingPath    string        // of the list of pending clips; "": none is kept
	pendingChanged chan struct{} // holds one

	mu      sync.Mutex
	pending map[*clip.Clip]folder.Pending // open or waiting
	waiting []waitingClip                 // the first may be being written
	bytes   int64                         // that they hold
	counts  map[clipCount]uint64
}

type waitingClip struct {
	*clip.Clip
	world func() string
}

// clipCount identifies a counter.
type clipCount struct {
	family       *metric.Family
	rule, reason string
}

// New returns a Writer without rules. It writes nothing before Start.
func New(c Config) *Writer {
	w := &Writer{
		config:         c,
		log:            lograte.New(c.Logger),
		wake:           make(chan struct{}, 1),
		pendingChanged: make(chan struct{}, 1),
		pending:        map[*clip.Clip]folder.Pending{},
		counts:         map[clipCount]uint64{},
	}
	w.pool.Bytes = cmp.Or(c.Memory, defaultClipMemory) / 2
	w.SetRules(nil)
	return w
}

// SetRules replaces the rules in force. Their folders are checked in the background.
func (w *Writer) SetRules(rules []config.Rule) {
	recording := slices.DeleteFunc(slices.Clone(rules), func(r config.Rule) bool { return r.Record == nil })
	w.rules.Store(&recording)
	w.signal()
}

// put queues a clip, or loses it if too many wait. world names the robot's world. It is
// called when the clip is written, because a server's map may arrive late.
func (w *Writer) put(c *clip.Clip, world func() string) {
	w.mu.Lock()
	fits := len(w.waiting) == 0 || len(w.waiting) < maxWaitingClips && w.bytes+int64(c.Bytes) <= w.pool.Bytes
	if fits {
		w.waiting, w.bytes = append(w.waiting, waitingClip{c, world}), w.bytes+int64(c.Bytes)
	}
	w.mu.Unlock()
	if w.signal(); !fits {
		w.lose(c, lostSlow, errors.New("the disk is too slow"))
		w.removePending(c)
	}
}

func (w *Writer) signal() { wake.Signal(w.wake) }

func (w *Writer) count(c clipCount) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.counts[c]++
}

func (w *Writer) lose(c *clip.Clip, reason string, err error) {
	w.count(clipCount{clipsLost, c.Rule, reason})
	w.log.Warn("clip lost", "rule", c.Rule, "robot", c.Robot, "error", err)
}

// Start runs the writer. stop writes the remaining clips, but abandons a disk that hangs.
func (w *Writer) Start() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	tracking, endTracking := context.WithCancel(context.Background())
	go func() {
		defer close(done)
		w.trackPending(tracking)
		<-tracking.Done()
	}()
	go func() {
		defer endTracking()
		for last := false; !last; {
			select {
			case <-w.wake:
			case <-ctx.Done():
				last = true
			}
			for w.checkFolders(); w.writeNext(); {
			}
		}
	}()
	return func() {
		defer w.log.Close()
		cancel()
		select {
		case <-done:
		case <-time.After(lastClipsTime):
			endTracking()
			w.mu.Lock()
			defer w.mu.Unlock()
			w.config.Logger.Warn("clips lost at shutdown because the disk is too slow", "clips", len(w.waiting))
		}
	}
}

// checkFolders reports the unusable folders of new rules. The broker runs anyway, because its
// limits and stops matter more.
func (w *Writer) checkFolders() {
	rules := w.rules.Load()
	if rules == w.checked {
		return
	}
	w.checked = rules
	for _, r := range *rules {
		if err := folder.Prepare(r.Record.Dir); err != nil {
			w.config.Logger.Error("cannot write clips; check record.dir", "rule", r.Name, "dir", r.Record.Dir, "error", err)
		}
	}
}

// writeNext writes the oldest waiting clip, and reports whether there was one.
func (w *Writer) writeNext() bool {
	w.mu.Lock()
	if len(w.waiting) == 0 {
		w.mu.Unlock()
		return false
	}
	c := w.waiting[0]
	w.mu.Unlock()
	defer w.removePending(c.Clip)
	f, err := w.write(c)
	w.mu.Lock()
	w.waiting[0] = waitingClip{}
	w.waiting, w.bytes = w.waiting[1:], w.bytes-int64(c.Bytes)
	w.mu.Unlock()
	switch {
	case errors.Is(err, folder.ErrTooLarge):
		w.lose(c.Clip, lostKeep, err)
	case err != nil:
		w.lose(c.Clip, lostError, err)
	case len(f.Notes) > 0:
		w.count(clipCount{family: clipsIncomplete, rule: c.Rule})
		w.count(clipCount{family: clipsWritten, rule: c.Rule})
		w.log.Warn("incomplete clip written", "rule", c.Rule, "robot", c.Robot, "file", f.Path, "note", strings.Join(f.Notes, "; "))
	default:
		w.count(clipCount{family: clipsWritten, rule: c.Rule})
		w.log.Info("clip written", "rule", c.Rule, "robot", c.Robot, "file", f.Path)
	}
	return true
}

func (w *Writer) write(c waitingClip) (_ *folder.File, err error) {
	var files *recording.World
	if c.World = c.world(); w.config.Files != nil {
		if files, err = w.config.Files(c.World); err != nil {
			return nil, err
		}
	}
	return w.store.Write(c.Clip, cmp.Or(c.Happened, time.Now()).UTC().Format("20060102T150405.000Z"), files)
}

var (
	clipsWritten    = metric.NewFamily("callboard_clips_written_total", "Clips written.", "rule")
	clipsIncomplete = metric.NewFamily("callboard_clips_incomplete_total", "Clips written with less than their rule asks for.", "rule")
	clipsLost       = metric.NewFamily("callboard_clips_lost_total", "Clips not written, by reason: slow (disk), error, keep (exceeded by one clip) or crash (of the previous process).", "rule", "reason")
)

// Measure adds the callboard_clips_* metrics.
func (w *Writer) Measure(to *metric.Set) {
	to.Func("callboard_clips_memory_bytes", "Memory of the clip buffers and of the clips that wait for the disk.", func() float64 {
		w.mu.Lock()
		defer w.mu.Unlock()
		return float64(w.pool.Used() + w.bytes)
	})
	to.Add(func(to *metric.Scrape) {
		w.mu.Lock()
		defer w.mu.Unlock()
		var rules []string
		for _, r := range *w.rules.Load() {
			rules = append(rules, r.Name)
		}
		for c := range w.counts {
			if c.reason == lostCrash { // the previous process may have had other rules
				rules = append(rules, c.rule)
			}
		}
		sorting.Sort(rules)
		for _, rule := range slices.Compact(rules) {
			for _, f := range []*metric.Family{clipsWritten, clipsIncomplete} {
				to.Give(f, float64(w.counts[clipCount{family: f, rule: rule}]), rule)
			}
			for _, reason := range []string{lostCrash, lostError, lostKeep, lostSlow} {
				to.Give(clipsLost, float64(w.counts[clipCount{clipsLost, rule, reason}]), rule, reason)
			}
		}
	}, clipsWritten, clipsIncomplete, clipsLost)
}
