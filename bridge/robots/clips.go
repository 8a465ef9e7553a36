package robots

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"callboard/bridge/clip"
	"callboard/bridge/clip/folder"
	"callboard/bridge/metric"
	"callboard/player/run"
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

// Clip describes a file that a rule has recorded.
type Clip struct {
	Name  string  `json:"name"` // the file's; unique
	Path  string  `json:"-"`
	Rule  string  `json:"rule"`
	Robot string  `json:"robot"`
	Time  float64 `json:"time"` // s, Unix, of the first event
	Bytes int64   `json:"bytes"`
}

// Clips returns the clips of the rules in force, newest first, with those of earlier processes.
// It reads their folders.
func (r *Robots) Clips() []Clip {
	all, named := []Clip{}, map[string]bool{}
	for _, rule := range r.rulebook.Load().rules {
		if rule.Record == nil {
			continue
		}
		files, err := r.clips.store.List(rule.Record.Dir, rule.Name)
		if err != nil {
			r.ruleLog.Warn("cannot list clips", "rule", rule.Name, "error", err)
		}
		for _, f := range files {
			if !named[f.Name] {
				named[f.Name] = true
				all = append(all, Clip{f.Name, f.Path, f.Rule, f.Robot, float64(cmp.Or(f.Happened, f.Written).UnixMicro()) / 1e6, f.Bytes})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Clip) int { return cmp.Compare(b.Time, a.Time) })
	return all
}

// clipWriter writes the clips of all robots on a goroutine of its own, so that nothing else waits
// for the disk. The buffers and the clips that wait each have half of Config.ClipMemory.
type clipWriter struct {
	owner *Robots
	pool  clip.Pool
	store folder.Store
	wake  chan struct{} // holds one

	checked *rulebook // whose folders were checked last; it belongs to the goroutine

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
	session *session
}

// clipCount identifies a counter.
type clipCount struct {
	family       *metric.Family
	rule, reason string
}

func newClipWriter(owner *Robots) *clipWriter {
	w := &clipWriter{owner: owner, wake: make(chan struct{}, 1), counts: map[clipCount]uint64{}}
	w.pending = map[*clip.Clip]folder.Pending{}
	w.pendingChanged = make(chan struct{}, 1)
	w.pool.Bytes = cmp.Or(owner.config.ClipMemory, defaultClipMemory) / 2
	return w
}

// put queues a clip, or loses it if too many wait.
func (w *clipWriter) put(c *clip.Clip, s *session) {
	w.mu.Lock()
	fits := len(w.waiting) == 0 || len(w.waiting) < maxWaitingClips && w.bytes+int64(c.Bytes) <= w.pool.Bytes
	if fits {
		w.waiting, w.bytes = append(w.waiting, waitingClip{c, s}), w.bytes+int64(c.Bytes)
	}
	w.mu.Unlock()
	if w.signal(); !fits {
		w.lose(c, lostSlow, errors.New("the disk is too slow"))
		w.removePending(c)
	}
}

func (w *clipWriter) signal() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

func (w *clipWriter) count(c clipCount) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.counts[c]++
}

func (w *clipWriter) lose(c *clip.Clip, reason string, err error) {
	w.count(clipCount{clipsLost, c.Rule, reason})
	w.owner.ruleLog.Warn("clip lost", "rule", c.Rule, "robot", c.Robot, "error", err)
}

// start runs the writer. stop writes the remaining clips, but abandons a disk that hangs.
func (w *clipWriter) start() (stop func()) {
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
		cancel()
		select {
		case <-done:
		case <-time.After(lastClipsTime):
			endTracking()
			w.mu.Lock()
			defer w.mu.Unlock()
			w.owner.log.Warn("clips lost at shutdown because the disk is too slow", "clips", len(w.waiting))
		}
	}
}

// checkFolders reports the unusable folders of new rules. The broker runs anyway, because its
// limits and stops matter more.
func (w *clipWriter) checkFolders() {
	book := w.owner.rulebook.Load()
	if book == w.checked {
		return
	}
	w.checked = book
	for _, r := range book.rules {
		if r.Record == nil {
			continue
		}
		if err := folder.Prepare(r.Record.Dir); err != nil {
			w.owner.log.Error("cannot write clips; check record.dir", "rule", r.Name, "dir", r.Record.Dir, "error", err)
		}
	}
}

// writeNext writes the oldest waiting clip, and reports whether there was one.
func (w *clipWriter) writeNext() bool {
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
	switch log := w.owner.ruleLog; {
	case errors.Is(err, folder.ErrTooLarge):
		w.lose(c.Clip, lostKeep, err)
	case err != nil:
		w.lose(c.Clip, lostError, err)
	case len(f.Notes) > 0:
		w.count(clipCount{family: clipsIncomplete, rule: c.Rule})
		w.count(clipCount{family: clipsWritten, rule: c.Rule})
		log.Warn("incomplete clip written", "rule", c.Rule, "robot", c.Robot, "file", f.Path, "note", strings.Join(f.Notes, "; "))
	default:
		w.count(clipCount{family: clipsWritten, rule: c.Rule})
		log.Info("clip written", "rule", c.Rule, "robot", c.Robot, "file", f.Path)
	}
	return true
}

func (w *clipWriter) write(c waitingClip) (_ *folder.File, err error) {
	var files *run.World
	if c.World = c.session.worldName(); w.owner.config.ClipFiles != nil {
		if files, err = w.owner.config.ClipFiles(c.World); err != nil {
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

func (w *clipWriter) measure(to *metric.Set) {
	to.Func("callboard_clips_memory_bytes", "Memory of the clip buffers and of the clips that wait for the disk.", func() float64 {
		w.mu.Lock()
		defer w.mu.Unlock()
		return float64(w.pool.Used() + w.bytes)
	})
	to.Add(func(to *metric.Scrape) {
		w.mu.Lock()
		defer w.mu.Unlock()
		var rules []string
		for _, r := range w.owner.rulebook.Load().rules {
			if r.Record != nil {
				rules = append(rules, r.Name)
			}
		}
		for c := range w.counts {
			if c.reason == lostCrash { // the previous process may have had other rules
				rules = append(rules, c.rule)
			}
		}
		slices.Sort(rules)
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
