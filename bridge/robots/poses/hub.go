// Package poses runs the proximity stages of a broker. It collects the reports of local and
// remote robots, closes ticks on time, and shares local reports with other brokers.
package poses

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/internal/clock"
	"callboard/internal/lograte"
	"callboard/internal/sorting"
	"callboard/internal/wake"
	"callboard/subscribe/proximity"
)

// Config configures a Hub.
type Config struct {
	Stage   proximity.Config
	Standby bool // no stage runs until TakeOver
	// Deliver receives each world's frames in order, in Run's goroutine.
	Deliver func(world string, f *proximity.Frame)
	// Room returns nil if subscribers have room, or else a channel that is closed when that may
	// have changed. Only the frames of replays at full speed wait. Default: there is always room.
	Room   func() <-chan struct{}
	Logger *slog.Logger
	Clock  clock.Clock // of the sessions' arrival times; default: one that begins now
	// IsPooled reports whether a robot belongs to the broker's pool. Default: none does.
	IsPooled func(robot string) bool
}

// Hub holds the worlds of one broker. It is safe for concurrent use.
type Hub struct {
	config  Config
	log     *lograte.Log
	started time.Time
	wake    chan struct{}
	changed chan struct{}
	running atomic.Bool // some world has a stage

	membersChanged chan struct{}

	mu        sync.Mutex
	worlds    map[string]*world
	paces     map[string]*paces // by world
	wanted    map[string]bool
	refused   map[string]bool // local robots whose names belong to another broker
	dismissed map[string]bool // local robots that were forgotten
	arguments Arguments       // of this broker's fleet functions
	askedFor  map[string]int  // by published robot: the listeners that name it
	round     int             // see request
	tickets   ticketClock
	handovers map[string]handover // by robot
	standby   bool
	resume    map[string]*proximity.Frame // by world: the last tick before a takeover
	resumed   time.Duration               // when that was
	retired   Stats                       // of stages that have ended
	room      chan struct{}               // closed after Run's next round; nil if nobody waits

	ruleArguments ruleArguments // among arguments
}

// world is the state of one world.
type world struct {
	journal   journal
	listeners []*Listener
	expected  []string               // robots that the next stage misses; see Queues.Expect
	members   map[string]*Remembered // other brokers' robots, which outlast the stage
	stage     *Stage                 // nil unless a subscription tests one of the robots
}

// New returns a hub without stages.
func New(c Config) *Hub {
	c.Stage = c.Stage.WithDefaults()
	if !c.Clock.Started() {
		c.Clock = clock.New()
	}
	return &Hub{
		config: c, log: lograte.New(c.Logger), started: time.Now(), standby: c.Standby,
		wake: make(chan struct{}, 1), changed: make(chan struct{}, 1),
		worlds: map[string]*world{}, refused: map[string]bool{}, paces: map[string]*paces{},
		dismissed: map[string]bool{}, membersChanged: make(chan struct{}, 1), handovers: map[string]handover{},
		askedFor: map[string]int{},
	}
}

func (h *Hub) now() time.Duration { return time.Since(h.started) }

// arrival returns a time as a Report's Arrived, which must not be 0.
func arrival(now time.Duration) int64 { return now.Microseconds() + 1 }

func (h *Hub) world(name string) *world {
	if h.worlds[name] == nil {
		h.worlds[name] = &world{journal: journal{base: latest{}}, members: map[string]*Remembered{}}
	}
	return h.worlds[name]
}

// Report takes a local robot's next report.
func (h *Hub) Report(world string, r proximity.Report) { h.ReportAt(world, r) }

// ReportAt is like Report, and returns the report's time for Room.
func (h *Hub) ReportAt(world string, r proximity.Report) (at int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	w := h.world(world)
	if !h.refused[r.Robot] && !h.dismissed[r.Robot] {
		h.report(w, r)
	}
	if w.stage == nil {
		return proximity.Never
	}
	shift, known := w.stage.stage.Shift(r.Robot)
	if !known {
		return proximity.Never
	}
	return r.Time + shift
}

// Remove takes a local robot out of its world, which then no longer misses it.
func (h *Hub) Remove(world, robot string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.dismissed, robot)
	if w := h.worlds[world]; w != nil {
		h.report(w, proximity.Report{Robot: robot, Kind: proximity.Gone, Removed: true})
	}
}

func (h *Hub) report(w *world, r proximity.Report) {
	now := h.now()
	w.journal.add(r, now, h.standby || len(w.listeners) > 0 || len(h.askedFor) > 0)
	h.reportElsewhere(w, r, now)
	for _, l := range w.listeners {
		l.add(r)
	}
	if w.stage != nil {
		r.Arrived = arrival(now)
		w.stage.report(local, r, now)
		w.stage.poll(now)
	}
}

// Refuse sets whether a local robot is ignored because another broker owns its name.
func (h *Hub) Refuse(robot string, refused bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !refused {
		delete(h.refused, robot)
		return
	}
	h.refused[robot] = true
	for _, w := range h.worlds {
		h.report(w, proximity.Report{Robot: robot, Kind: proximity.Gone, Removed: true})
	}
}

// Want runs stages for exactly these worlds.
func (h *Hub) Want(worlds map[string]bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.wanted = worlds
	h.arrange()
}

// Forget discards all reports, but no members. Call it when the sessions have stopped reporting.
func (h *Hub) Forget() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for name, w := range h.worlds {
		if w.stage != nil || len(w.listeners) > 0 {
			continue
		}
		w.journal = journal{base: latest{}}
		if len(w.members) == 0 {
			delete(h.worlds, name)
		}
	}
}

// TakeOver starts a standby's stages. Each resumes after the given frame.
func (h *Hub) TakeOver(after map[string]*proximity.Frame) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.standby, h.resume, h.resumed = false, after, h.now()
	h.arrange()
}

func (h *Hub) arrange() {
	if h.standby {
		return
	}
	for name, w := range h.worlds {
		if w.stage != nil && !h.wanted[name] {
			w.stage.count(&h.retired)
			h.retired.Adrift, w.stage = nil, nil
		}
	}
	for name := range h.wanted {
		if w := h.world(name); w.stage == nil {
			w.stage = h.newStage(name, w)
		}
	}
	h.running.Store(len(h.wanted) > 0)
	wake.Signal(h.changed)
	wake.Signal(h.wake)
}

// Changed returns a channel, for one receiver, that is ready when Stages may have changed.
func (h *Hub) Changed() <-chan struct{} { return h.changed }

// Stages returns the running stages.
func (h *Hub) Stages() (all []*Stage) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, w := range h.worlds {
		if w.stage != nil {
			all = append(all, w.stage)
		}
	}
	return all
}

// Unplaced returns the robots that a world's stage cannot place; see proximity.Stage.Unplaced.
func (h *Hub) Unplaced(world string) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	w := h.worlds[world]
	if w == nil || w.stage == nil {
		return nil
	}
	unplaced := slices.Concat(w.stage.stage.Unplaced(h.now()), w.stage.withheld)
	sorting.Sort(unplaced)
	return slices.Compact(unplaced)
}

// Run delivers frames until ctx ends.
func (h *Hub) Run(ctx context.Context) {
	defer h.log.Close()
	timer := time.NewTimer(0)
	defer timer.Stop()
	var crowded <-chan struct{}
	for {
		select {
		case <-crowded:
		case <-h.wake:
		case <-timer.C:
		case <-ctx.Done():
			return
		}
		due := min(h.reviewHandovers(), h.sendEmptyBatches())
		crowded = nil
		for _, s := range h.Stages() {
			if wait := s.room(); wait != nil {
				crowded = wait
				continue
			}
			f, next := s.take()
			if due = min(due, next); f != nil {
				h.config.Deliver(s.World, f)
			}
		}
		if timer.Stop(); due != never {
			timer.Reset(due - h.now())
		}
		h.mu.Lock()
		if h.room != nil {
			close(h.room)
			h.room = nil
		}
		h.mu.Unlock()
	}
}

// maxLead is how many ticks a replayed robot may be ahead of its world.
const maxLead = 100

// maxStreamingLead replaces it while a tick waits for poses. Holding one robot stops a streaming
// replay at its next checkpoint, and the missing poses may come later in the recording.
const maxStreamingLead = 1000

// Room returns nil if a robot whose last Report returned at may be read further. Otherwise it
// returns a channel that is closed when that may have changed.
func (h *Hub) Room(world string, at int64) <-chan struct{} {
	if !h.running.Load() {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	w, c := h.worlds[world], &h.config.Stage
	if w == nil || w.stage == nil || w.stage.due == never {
		return nil
	}
	lead := maxLead * c.Tick
	if w.stage.paces.streaming() && w.stage.due != 0 && h.now() >= w.stage.opens {
		lead = maxStreamingLead * c.Tick
	}
	if at-w.stage.reached <= (lead + c.Stale).Microseconds() {
		return nil
	}
	if h.room == nil {
		h.room = make(chan struct{})
	}
	return h.room
}

// Stats sums up a broker's stages.
type Stats struct {
	Ticks    uint64   `json:"ticks"`
	Late     uint64   `json:"late"`                // poses that arrived after their tick had closed
	LastLate string   `json:"last_late,omitempty"` // a robot that was late recently
	Received uint64   `json:"received"`            // reports from other brokers
	Adrift   []string `json:"adrift,omitempty"`    // robots whose clocks are too far off to compare them
}

// Stats returns the counts since the broker started.
func (h *Hub) Stats() Stats {
	h.mu.Lock()
	defer h.mu.Unlock()
	sum := h.retired
	for _, w := range h.worlds {
		if w.stage != nil {
			w.stage.count(&sum)
		}
	}
	return sum
}
