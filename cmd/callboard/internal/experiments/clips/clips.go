// Package clips writes the clips of rules in run and query. Unlike a broker, it waits for the disk.
package clips

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"

	"callboard/bridge/config"
	"callboard/bridge/extensions/clip"
	"callboard/bridge/extensions/clip/folder"
	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/bridge/robots/core"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/subscribe/view"
)

// File is a clip that was written.
type File struct {
	File  string   `json:"file"`
	Rule  string   `json:"rule"`
	Robot string   `json:"robot"`
	Time  float64  `json:"time"`            // s, reading time of the first event
	Notes []string `json:"notes,omitempty"` // what it lacks
}

// Note returns the notes as one sentence, or "".
func (f File) Note() string { return strings.Join(f.Notes, "; ") }

// Kept removes the clips that keep has deleted since, and returns their number.
func Kept(all []File) (kept []File, deleted int) {
	kept = slices.DeleteFunc(all, func(f File) bool { _, err := os.Lstat(f.File); return os.IsNotExist(err) })
	return kept, len(all) - len(kept)
}

// Deleted returns the warning for that number.
func Deleted(n int) string {
	return fmt.Sprintf("%d of the new clips were deleted again to stay within keep; raise it to keep them", n)
}

// Writer writes the clips of a scenario's rules. It is safe for concurrent use.
type Writer struct {
	scenario *scenario.Scenario
	files    *recording.World
	compares []bool // by rule
	store    *folder.Store
}

// New checks the folders of the rules that record. It returns nil if there is no such rule.
func New(s *scenario.Scenario, store *folder.Store) (*Writer, error) {
	rules := s.Config.Rules
	if !slices.ContainsFunc(rules, func(r config.Rule) bool { return r.Record != nil }) {
		return nil, nil
	}
	w := &Writer{scenario: s, compares: make([]bool, len(rules)), store: store}
	m := s.Matching()
	for i, r := range rules {
		if r.Record == nil {
			continue
		}
		if err := folder.Prepare(r.Record.Dir); err != nil {
			return nil, fmt.Errorf("rule %s cannot write clips: %w", r.Name, err)
		}
		q, err := query.New(query.Config{Rules: []judge.Rule{r.Judged()}, Zones: m.Zones, ConditionLength: m.ConditionLength})
		if err != nil {
			return nil, err
		}
		w.compares[i] = q.UsesProximity()
	}
	var err error
	w.files, err = s.Stored()
	return w, err
}

// Config describes one run.
type Config struct {
	Label    string                                // in file names, before the time
	Jobs     int                                   // runs that share the memory; at least 1
	Arrival  bool                                  // ticks are in arrival time
	Range    func(world string) (from, to float64) // s; readings outside are left out; nil: none are
	Annotate func(*player.Device) *player.Device

	Experiment string         // see recording.Clip
	Parameters map[string]any // likewise
}

// Run collects the clips of one run. Its robots may belong to different goroutines.
type Run struct {
	writer *Writer
	config Config
	pool   clip.Pool
	robots []*Robot

	mu       sync.Mutex
	written  []File
	problems []string
}

// NewRun returns a Run without robots.
func (w *Writer) NewRun(c Config) *Run {
	r := &Run{writer: w, config: c}
	r.pool.Bytes = w.scenario.Config.Limits.Clips() / int64(2*c.Jobs) // as a broker's buffers
	return r
}

// NewRobot returns nil for a robot that no rule records. Call it from one goroutine.
func (r *Run) NewRobot(name string) *Robot {
	w := r.writer
	rules := clip.Rules(w.scenario.Config.Rules, func(rule int) bool { return w.compares[rule] }, name)
	if rules == nil {
		return nil
	}
	one := &Robot{run: r, name: name}
	c := clip.Config{Robot: name, Rules: rules, Pool: &r.pool, Arrival: r.config.Arrival, Cut: one.write}
	if annotate := r.config.Annotate; annotate != nil {
		c.Annotate = func(d *player.Device) *player.Device {
			named := *d
			named.Robot = name // it may have been renamed
			return annotate(&named)
		}
	}
	one.cutter, r.robots = clip.New(c), append(r.robots, one)
	return one
}

// End writes the open clips, after the robots' last tests. It returns all clips in the order of
// their events, and what was lost.
func (r *Run) End() (written []File, problems []string) {
	for _, one := range r.robots {
		one.cutter.Close(clip.Finished)
	}
	sorting.SortFunc(r.written, func(a, b File) int { return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.File, b.File)) })
	return r.written, r.problems
}

func (r *Run) lose(format string, values ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if text := fmt.Sprintf(format, values...); !slices.Contains(r.problems, text) {
		r.problems = append(r.problems, text)
	}
}

// Robot takes one robot's records. Arrive precedes the test of a reading; the other methods
// follow their counterparts of query.Robot.
type Robot struct {
	run         *Run
	name, world string
	cutter      *clip.Cutter
	excludes    func(time float64) bool // by the Config.Range of its first world; may be nil
	devices     []player.Addr           // of the session, without hosts and ports; nil while it is away
}

// Sink adds the robot's callbacks to a sink.
func (r *Robot) Sink(sink query.Sink) query.Sink {
	next := sink
	sink.Decided = func(ready *core.Ready) {
		for _, event := range ready.Events {
			if event.Kind == core.Rose && (r.excludes == nil || !r.excludes(event.At)) {
				r.cutter.Rose(event.Rule)
			}
		}
		if next.Decided != nil {
			next.Decided(ready)
		}
	}
	sink.Observe = func(a *view.Arrival, holds func(int) bool) {
		if r.cutter.Observe(a); next.Observe != nil {
			next.Observe(a, holds)
		}
	}
	return sink
}

// Up begins a session, or continues it where query.Robot.Up does.
func (r *Robot) Up(world string, devices []*player.Device, continued bool) {
	if r.excludes == nil && r.run.config.Range != nil {
		from, to := r.run.config.Range(world)
		r.excludes = func(time float64) bool { return time < from || time > to }
	}
	addrs := []player.Addr{}
	for _, d := range devices {
		addrs = append(addrs, player.Addr{Interf: d.Interf, Index: d.Index})
	}
	if r.devices != nil && (continued || slices.ContainsFunc(r.devices, func(a player.Addr) bool { return !slices.Contains(addrs, a) })) {
		for _, d := range devices {
			r.cutter.Known(d)
		}
		r.devices = append(r.devices, addrs...)
		return
	}
	r.cutter.Up(devices)
	r.world, r.devices = world, addrs
}

// Known takes a device that is new or has changed.
func (r *Robot) Known(d *player.Device) { r.cutter.Known(d) }

// Arrive takes a reading, and when it was recorded in µs since 1970, or 0.
func (r *Robot) Arrive(x player.Reading, logged int64) {
	if r.devices != nil && (r.excludes == nil || !r.excludes(x.Time)) {
		r.report(r.cutter.Arrive(x, logged))
	}
}

// Sent takes a command that the robot has accepted.
func (r *Robot) Sent(h player.Header, payload any) { r.report(r.cutter.Sent(h, payload, 0)) }

func (r *Robot) report(err error) {
	if err != nil {
		r.cutter.Lost(1)
		r.run.lose("the clips of %s lack a message: %v", r.name, err)
	}
}

// Lost notes that the recorder missed messages; a count of 0 is unknown.
func (r *Robot) Lost(count uint64) { r.cutter.Lost(count) }

// Down ends the session.
func (r *Robot) Down() {
	r.devices = nil
	r.cutter.Down()
}

func (r *Robot) write(c *clip.Clip) {
	run, at := r.run, c.Events[0]
	c.World = r.world
	c.Experiment = run.config.Experiment
	c.Parameters = run.config.Parameters
	f, err := run.writer.store.Write(c, fmt.Sprintf("%s-at-%.3f", run.config.Label, at), run.writer.files)
	if err != nil {
		run.lose("a clip of rule %s was lost: %v", c.Rule, err)
		return
	}
	run.mu.Lock()
	defer run.mu.Unlock()
	run.written = append(run.written, File{f.Path, f.Rule, f.Robot, at, f.Notes})
}
