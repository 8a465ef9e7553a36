package poses

import (
	"cmp"
	"math"
	"slices"
	"time"

	"callboard/internal/sorting"
	"callboard/internal/wake"
	"callboard/subscribe/proximity"
)

const (
	never = time.Duration(math.MaxInt64)
	local = "" // in place of a broker's id

	openTimeout   = 2 * time.Second // for other brokers' first reports
	resumeTimeout = 5 * time.Second // the same after a takeover, when links must reconnect
	warnEach      = 10 * time.Second
)

// Stage is a world's running stage. It closes no tick before Open or a timeout, because
// robots of other brokers would be missing from it.
type Stage struct {
	World string
	After int64 // it needs the reports after this time in µs, or Present

	hub      *Hub // its lock guards the rest
	stage    *proximity.Stage
	paces    *paces
	owners   map[string]string      // by robot: the broker that reported it last
	members  map[string]*Remembered // the world's
	locals   map[string]bool        // this broker's robots that are or were away
	awaited  map[string]bool        // after a takeover: robots of the last frame whose backlog is missing
	resuming bool                   // no tick has closed since the takeover
	opens    time.Duration
	frame    *proximity.Frame // closed, but not delivered
	due      time.Duration    // when Run looks at it next
	reached  int64            // µs: the last frame, or else the first pose
	received uint64
	receipts map[string]receipt       // by broker, of those that date their batches
	lateAt   map[string]time.Duration // by robot: when a frame last had a late pose of it
	withheld []string                 // robots whose delayed poses the latest frame leaves out

	arguments Arguments // that all brokers have answered, except unheard
	unheard   string

	check  time.Duration // when to look for something to warn of
	warned proximity.Stats
}

func (h *Hub) newStage(name string, w *world) *Stage {
	now, wait := h.now(), openTimeout
	s := &Stage{World: name, After: Present, hub: h, stage: proximity.NewStage(h.config.Stage), owners: map[string]string{}, reached: Present}
	s.paces = h.pacesOf(name)
	s.members = w.members
	s.lateAt = map[string]time.Duration{}
	s.locals = map[string]bool{}
	s.receipts = map[string]receipt{}
	if after, ok := h.resume[name]; ok && now < h.resumed+resumeTimeout {
		s.After, s.resuming, s.awaited, wait = s.stage.Resume(after), true, map[string]bool{}, resumeTimeout
		for _, p := range after.Poses {
			if !h.config.Stage.Published.Has(p.Robot) { // such a robot is unknown meanwhile
				s.awaited[p.Robot] = true
			}
		}
		delete(h.resume, name)
	} else if h.resume != nil { // however late the ticks begin, the other side may have known the robots
		s.stage.Resume(nil)
	}
	s.opens = now + max(wait, h.config.Stage.Lateness)
	for _, r := range s.backlog(w, s.After) {
		s.report(local, r, now)
		if w.members[r.Robot] == nil { // no other broker will report it, even if it is away or renamed
			delete(s.awaited, r.Robot)
		}
	}
	s.seedMembers()
	s.seedExpected(w)
	s.caughtUp(local)
	return s
}

// caughtUp notes that a broker's backlog is complete. A resumed stage opens by itself, because
// the registry may not know the other brokers yet.
func (s *Stage) caughtUp(broker string) {
	if !s.resuming {
		return
	}
	for robot, owner := range s.owners {
		if owner == broker {
			delete(s.awaited, robot)
		}
	}
	if len(s.awaited) == 0 {
		s.opens = 0
	}
}

// Open lets ticks close.
func (s *Stage) Open() {
	s.hub.mu.Lock()
	defer s.hub.mu.Unlock()
	s.opens = 0
	wake.Signal(s.hub.wake)
}

// Receive takes a batch from another broker.
func (s *Stage) Receive(broker string, b *Batch) {
	s.hub.mu.Lock()
	defer s.hub.mu.Unlock()
	now, reports := s.hub.now(), b.Reports
	s.received += uint64(len(reports))
	if b.Backlog && now >= s.opens { // its ticks have closed without it
		reports = latest{}.condense(reports, Present)
	}
	for _, r := range reports {
		if !b.Backlog { // this broker's clock, because the brokers' clocks may differ too
			r.Arrived = arrival(now)
		}
		s.hub.observeTickets(r.Values)
		s.report(broker, r, now)
	}
	s.noteReceipt(broker, b, now)
	if !b.Backlog {
		s.caughtUp(broker)
	}
	s.poll(now)
}

// Away removes a robot of another broker.
func (s *Stage) Away(broker, robot string) {
	s.hub.mu.Lock()
	defer s.hub.mu.Unlock()
	if _, known := s.owners[robot]; !known { // it may be of another world
		return
	}
	now := s.hub.now()
	if s.stage.Compares(robot) {
		s.report(broker, proximity.Report{Robot: robot, Kind: proximity.Gone}, now)
	} else {
		s.report(broker, proximity.Report{Robot: robot, Kind: proximity.Valued, Values: &proximity.Values{Away: true}}, now)
	}
	s.poll(now)
}

func (s *Stage) report(broker string, r proximity.Report, now time.Duration) {
	if r.Foreign && !s.hub.config.Stage.Published.Has(r.Robot) { // it was in flight during a reload
		return
	}
	leaves := r.Kind == proximity.Gone || r.Kind == proximity.Valued && r.Values != nil && r.Values.Away
	owner, known := s.owners[r.Robot]
	if broker == local && r.Removed {
		delete(s.locals, r.Robot)
	} else if broker == local && leaves {
		s.locals[r.Robot] = true
	}
	switch {
	case r.Removed && s.isAwayHere(r.Robot):
		return // the robot has moved to this broker
	case known && owner != broker && (leaves || owner == local), r.Removed && s.belongsElsewhere(broker, r.Robot):
		return // the robot has moved to another broker
	case leaves:
		delete(s.owners, r.Robot)
	case !known || owner != broker:
		s.owners[r.Robot] = broker
	case s.resuming && r.Kind == proximity.Standing: // a repeated pose must not skip the outage's ticks
		r.Kind = proximity.Moved
	}
	if broker != local || !known || owner != local {
		s.noteMember(broker, &r)
	}
	if r.Kind == proximity.Moved && !r.Foreign && s.reached == Present {
		shift, _ := s.stage.Shift(r.Robot)
		s.reached = r.Time + shift
	}
	if s.hub.arguments == "" { // they are for other brokers
		r.Values = nil
	}
	s.stage.Report(r, now)
}

// poll closes the next tick if it can, and wakes Run only if there is new work.
func (s *Stage) poll(now time.Duration) {
	if due := s.advance(now); due < s.due {
		s.due = due
		wake.Signal(s.hub.wake)
	}
}

// advance returns when a frame may be ready.
func (s *Stage) advance(now time.Duration) time.Duration {
	if now < s.opens {
		return s.opens
	}
	if s.frame == nil {
		s.stage.SetStreaming(s.paces.streaming())
		s.frame = s.stage.Next(now)
		s.withholdDelayed(now)
		s.markUnheard()
	}
	if s.frame != nil {
		return 0
	}
	if due, ok := s.stage.Deadline(); ok {
		return due
	}
	return never
}

// take returns the next frame or nil, and when to call it again.
func (s *Stage) take() (f *proximity.Frame, due time.Duration) {
	s.hub.mu.Lock()
	defer s.hub.mu.Unlock()
	now := s.hub.now()
	s.due = s.advance(now)
	if f, s.frame = s.frame, nil; f != nil {
		s.reached, s.resuming = f.Time, false
		s.noteLatePoses(f, now)
		s.warn(now)
	}
	return f, s.due
}

// warn logs late poses and unrelated clocks.
func (s *Stage) warn(now time.Duration) {
	if now < s.check {
		return
	}
	stats := s.stage.Stats()
	if late := stats.Late - s.warned.Late; late > 0 {
		s.check = now + warnEach
		s.hub.log.Warn("poses arrived after their tick had closed; synchronize the robots' clocks or raise proximity.lateness",
			"world", s.World, "poses", late, "robot", stats.LastLate)
	}
	if len(stats.Adrift) > 0 && !slices.Equal(stats.Adrift, s.warned.Adrift) {
		s.check = now + warnEach
		s.hub.log.Warn("robots are not compared with the others because their clocks differ; synchronize them or set proximity.clock to arrival",
			"world", s.World, "robots", len(stats.Adrift), "first", stats.Adrift[0])
	}
	s.warned = stats
}

func (s *Stage) count(sum *Stats) {
	stats := s.stage.Stats()
	sum.Ticks += stats.Ticks
	sum.Late += stats.Late
	sum.Received += s.received
	sum.LastLate = cmp.Or(stats.LastLate, sum.LastLate)
	sum.Adrift = append(sum.Adrift, stats.Adrift...)
	sorting.Sort(sum.Adrift)
}
