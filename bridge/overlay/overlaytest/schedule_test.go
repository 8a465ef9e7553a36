package overlaytest

import (
	"fmt"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// Kind is what may happen in a schedule.
type Kind int

// Kinds of schedules.
const (
	NoFaults  Kind = iota // only a registry out of reach
	Faults                // links are cut, brokers crash, messages are late, one id is used twice
	Amnesia               // stores are lost, too, and sessions end
	OldStore              // as Faults, and stores go back to what they were; with a released client only one, once
	Absent                // as one of the first two, and clients change what they subscribe to while they are away
	Anew                  // as Faults, and subscriptions to changes end and begin again, alike, at edges that crash then
	Mobile                // each broker has the registry; links come and go, and have costs that change; in half of the schedules other faults come, too
	Late                  // as Faults, and stores acknowledge late, and refuse the rest when a term ends
	Flapping              // as NoFaults, and robots come, go and lose readings while clients move
	Blackout              // as Faults, and then an edge begins again that cannot reach a source broker
	Handover              // as one of the first two, and clients move while states are in flight (handover_test.go)
	Restores              // as OldStore, with short rollbacks in quick succession
	Ring                  // as NoFaults, on a ring where first readings race with moves
	Returns               // as Faults or OldStore, and a client meets an edge whose knowledge is outdated (returns_test.go)
	Edits                 // as NoFaults, and a client changes a subscription just before or after a move (edits_test.go)
	Backups               // as OldStore, and the store is older than a subscription or a robot (backups_test.go)
	Breaks                // as NoFaults, and a client's first connections break with messages unread (breaks_test.go)
	Unread                // as Faults, and a true state waits unread through updates, restarts and moves (unread_test.go)
	Detours               // as NoFaults, on a tree, and a robot goes away just after a client's quick return (order_test.go)
	Overlaps              // as Faults, and a move's two connections deliver one number with different names (overlaps_test.go)
	Retained              // as NoFaults, and a client returns to a source that has a match for its previous edge (retained_test.go)
	Overtakes             // as Faults, on a ring, and a source's rosters take routes of different speed (overtakes_test.go)
	Crowded               // as NoFaults, and heavy clients fill slow links beside a light one (crowded_test.go)
)

// Config says what schedules to run.
type Config struct {
	Kind  Kind
	Every bool                 // each broker has the registry
	Log   func(string, ...any) // every step; nil: none

	Overdue bool // of Mobile: links are overdue at times, so that what was sent over them is salvaged

	Congested bool // links reorder their messages as slow ones do

	Paced bool // edges may compare so few states at once that they often pause

	Once bool // it runs once: its trace is not hashed

	// Warm holds each broker that starts again against one that has followed
	// record by record: both get the same inputs from then on, and must do the same.
	Warm bool
}

// Result tells of a schedule that held.
type Result struct {
	Hash  uint64 // of its trace
	Marks map[string]int
	Stats api.Stats // of all brokers, added up
}

// schedule is one random network and what happens in it.
type schedule struct {
	*cluster
	kind    Kind
	absent  bool
	anew    bool
	flaps   bool
	calm    bool // every change ends before the next: costs are exact
	away    int  // how often the registry was out of reach
	limited bool
	faults  bool
	mobile  bool // links have costs
	overdue bool // and are overdue at times
	alone   bool // and no other faults come
	doubles []double
	dark    outage
	older   int  // of OldStore: the broker whose store goes back
	wasBack bool // it has
	maxBack int  // a rollback undoes fewer steps than this
}

// double is a second connection with a client's id.
type double struct {
	conn api.Conn
	at   int
}

// Run runs one schedule. An error says what did not hold.
func Run(choice Choice, cfg Config) (result Result, err error) {
	err = holds(func() {
		s := newSchedule(choice, cfg)
		switch cfg.Kind {
		case Handover:
			s.runHandovers()
		case Returns:
			s.runReturns()
		case Edits:
			s.runEdits()
		case Breaks:
			s.runBreaks()
		case Unread:
			s.runUnread()
		case Detours:
			s.runDetours()
		case Overlaps:
			s.runOverlaps()
		case Retained:
			s.runRetained()
		case Overtakes:
			s.runOvertakes()
		case Crowded:
			s.runCrowded()
		case Backups:
			s.runBackups()
		case Restores:
			s.raceRestores()
		case Ring:
			s.raceFirstReadings()
			s.run()
		default:
			s.run()
		}
		if cfg.Kind == Blackout {
			s.blackOut()
		}
		if s.faults {
			s.outOfReach()
			s.worksAlone()
		}
		s.finale()
		result = Result{Hash: uint64(s.trace), Marks: s.marks, Stats: s.stats()}
	})
	return result, err
}

// holds runs a schedule, and returns what it has found to be wrong.
func holds(run func()) (err error) {
	defer recoverFailure(&err)
	run()
	return nil
}

func newSchedule(choice Choice, cfg Config) *schedule {
	kind := cfg.Kind
	switch kind {
	case Absent, Handover:
		kind = []Kind{NoFaults, Faults}[choice.Intn(2)]
	case Restores, Backups:
		kind = OldStore
	case Returns:
		kind = pick(choice, []Kind{Faults, Faults, Faults, OldStore})
	case Flapping, Ring, Edits, Breaks, Detours, Retained, Crowded:
		kind = NoFaults
	case Anew, Mobile, Late, Blackout, Unread, Overlaps, Overtakes:
		kind = Faults
	}
	n := 2 + choice.Intn(7)
	var links []link
	add := func(l link) {
		if l.a != l.b && !slices.Contains(links, l) {
			links = append(links, l)
		}
	}
	for i := 1; i < n; i++ {
		add(linkOf(i, choice.Intn(i)))
	}
	for range choice.Intn(4) {
		add(linkOf(choice.Intn(n), choice.Intn(n)))
	}
	if cfg.Kind == Mobile {
		for range choice.Intn(2 * n) {
			add(linkOf(choice.Intn(n), choice.Intn(n)))
		}
	}
	if cfg.Kind == Detours || cfg.Kind == Crowded {
		links = links[:n-1] // the order of events and readings is checked only on a tree
	}
	if cfg.Kind == Ring || cfg.Kind == Overtakes {
		n = 6
		links = shuffledRing(choice, n)
	}
	s := &schedule{kind: kind, absent: cfg.Kind == Absent, anew: cfg.Kind == Anew, flaps: cfg.Kind == Flapping, mobile: cfg.Kind == Mobile, overdue: cfg.Overdue, faults: kind != NoFaults}
	oc := api.Config{Mode: api.ModeOne, Inbox: api.Limits{Keep: 100_000 * api.Second}}
	if cfg.Every || s.mobile {
		oc.Mode = api.ModeEvery
	}
	if kind == Amnesia {
		oc.Inbox.Keep = []api.Duration{5 * api.Second, 12 * api.Second}[choice.Intn(2)]
	}
	if cfg.Kind == Crowded {
		oc.Inbox.Count = crowdedSlots * readingsPerSlot
	} else if choice.Intn(4) == 0 {
		oc.Inbox.Count, s.limited = 4, true
	} else if choice.Intn(6) == 0 { // inboxes give way, some always, some now and then
		oc.Disk, s.limited = int64(2_000+500*choice.Intn(20)), true
	}
	if cfg.Kind == Handover && choice.Intn(6) == 0 { // every absent client's inbox is evicted
		oc.Disk = 2_000
		s.limited = true
	}
	calm := cfg.Kind == NoFaults && !cfg.Congested && choice.Intn(10) < 3
	if calm {
		oc.ReplayBytes = 1 << 30 // costs are those of replays that are not cut
	} else if choice.Intn(2) == 0 {
		oc.ReplayBytes = 1 // each item alone
	}
	if cfg.Paced {
		oc.Comparisons = pacedComparisons
	}
	s.cluster = newCluster(choice, n, links, oc, choice.Intn(n), cfg.Log)
	s.traced, s.late = !cfg.Once, cfg.Kind == Late
	if cfg.Congested {
		s.congestAtRandom()
	}
	if s.mobile {
		s.alone = choice.Intn(2) == 0
		for _, l := range links {
			s.changeCost(l)
		}
	}
	if s.absent && n%3 == 0 {
		s.stepMembers = 1 // each set in a step of its own
	}
	if cfg.Warm {
		s.followAll()
	}
	s.forgetful, s.calmRobots = !s.faults, !s.faults
	s.changesHold = kind == NoFaults || kind == Faults
	s.calm = calm
	s.slow = !s.calm && choice.Intn(3) == 0
	for range 1 + choice.Intn(min(3, n)) {
		if i := choice.Intn(n); !slices.Contains(s.sources, i) {
			s.sources = append(s.sources, i)
			if choice.Intn(10) < 8 {
				s.appear(i)
			}
		}
	}
	slices.Sort(s.sources)
	if s.every() && len(s.sources) > 1 && choice.Intn(3) == 0 {
		for _, i := range s.sources {
			s.toggleTwin(i)
		}
	}
	if s.kind == OldStore {
		s.older = pick(choice, s.sources)
		s.maxBack = 60
	}
	if cfg.Kind == Restores {
		s.maxBack = pick(choice, []int{4, 12, 30})
	}
	for i := range 1 + choice.Intn(2) {
		p := newClient(s.cluster, fmt.Sprintf("lab\x00c%d", i+1))
		age := choice.Intn(4) // 0: a bare client, 1: a released library
		p.lazy, p.lists, p.reports = choice.Intn(3) == 0, age > 0, age > 1
		s.clients = append(s.clients, p)
	}
	if choice.Intn(4) == 0 {
		p := newClient(s.cluster, "")
		p.anonymous, p.lazy = true, choice.Intn(3) == 0
		s.clients = append(s.clients, p)
	}
	return s
}

func (s *schedule) appear(i int) {
	if s.appeared[i] {
		s.leave(i)
		s.appeared[i] = false
		s.step(i, &api.Withdraw{Robot: robotName(i)})
	} else {
		s.appeared[i] = true
		s.advertise(i)
	}
}

// robotState has a source's robot go away, come back, or lose readings.
func (s *schedule) robotState(i int, state string) {
	if s.appeared[i] {
		if state == protocol.RobotAway {
			s.leave(i)
		}
		s.step(i, &api.RobotState{Robot: robotName(i), State: state, Since: s.now})
	}
}

// flap lets clients get readings for a while, and then has things happen to a robot. Word
// of them is still under way when it returns.
func (s *schedule) flap() {
	i := pick(s.choice, s.sources)
	for range s.choice.Intn(4) {
		s.period()
		s.publish(i)
		s.settle()
	}
	for range s.choice.Intn(3) {
		if s.choice.Intn(2) == 0 {
			s.robotState(i, protocol.RobotOverflow)
			continue
		}
		s.robotState(i, protocol.RobotAway)
		s.robotState(i, protocol.RobotUp)
	}
	for range s.choice.Intn(12) {
		s.move()
	}
}

// move has something of what is under way go on.
func (s *schedule) move() bool {
	links := s.busy()
	n := len(links)
	for _, p := range s.clients {
		if p.due() {
			n++
		}
	}
	for _, x := range s.brokers {
		n += min(len(x.installs), 1) + min(len(x.unkept), 1)
	}
	if n == 0 {
		return false
	}
	at := s.choice.Intn(n)
	if at < len(links) {
		s.deliver(links[at])
		return true
	}
	at -= len(links)
	for _, p := range s.clients {
		if p.due() {
			if at == 0 {
				p.process()
				return true
			}
			at--
		}
	}
	for _, x := range s.brokers {
		if len(x.installs) > 0 {
			if at == 0 {
				s.see(x)
				return true
			}
			at--
		}
		if len(x.unkept) > 0 {
			if at == 0 {
				s.keepNext(x)
				return true
			}
			at--
		}
	}
	return false
}

func (s *schedule) settle() {
	for range 200_000 {
		if !s.move() && !s.resumePaused() {
			return
		}
	}
	failf("it does not settle")
}

const pacedComparisons = 2

// resumePaused lets time pass for a broker whose edge awaits an allowance, and reports whether there is one.
func (s *schedule) resumePaused() bool {
	if s.cfg.Comparisons != pacedComparisons {
		return false
	}
	for i, x := range s.brokers {
		if _, isStalled := s.held[i]; isStalled || x.b == nil {
			continue
		}
		if due := x.b.Deadline(); due <= s.now+second/200 {
			s.now = max(s.now, due)
			s.step(i, &api.Tick{})
			return true
		}
	}
	return false
}

// period lets time go on: without faults only when what was sent in the period
// before has had all its effects.
func (s *schedule) period() {
	if !s.faults && s.oldest() < s.now {
		return
	}
	s.now += second
	s.tickAll()
}

func (s *schedule) tickAll() {
	left := make([]int, len(s.brokers))
	for i := range left {
		left[i] = i
	}
	s.breakStill()
	for len(left) > 0 {
		at := s.choice.Intn(len(left))
		s.step(left[at], &api.Tick{})
		left = slices.Delete(left, at, at+1)
	}
}

func (s *schedule) run() {
	moves := 1 + s.choice.Intn(12)
	haste, pace := []int{50, 300, 1500}[s.choice.Intn(3)], []int{500, 3000}[s.choice.Intn(2)]
	if !s.faults || s.choice.Intn(4) > 0 { // links are known before the first client comes
		s.settle()
		if !s.faults {
			s.carried = map[[2]int]map[bulletin]bool{}
		}
	}
	for _, p := range s.clients {
		p.attach(s.choice.Intn(len(s.brokers)))
		s.subscribeAny(p)
	}
	for moves > 0 {
		u := s.choice.Intn(10_000)
		switch {
		case u < haste:
			moves--
			if s.flaps {
				s.flap()
			}
			s.act(pick(s.choice, s.clients))
		case u < haste*3/2:
			s.period()
		case u < haste*16/10:
			if !s.every() {
				s.registryUp = !s.registryUp
				s.away++
			} else if s.faults {
				s.part()
			}
		case u < haste*17/10:
			if i := pick(s.choice, s.sources); s.every() && s.choice.Intn(3) == 0 {
				s.toggleTwin(i)
			} else if s.choice.Intn(2) == 0 {
				s.appear(i)
			} else {
				s.robotState(i, []string{protocol.RobotAway, protocol.RobotUp, protocol.RobotOverflow}[s.choice.Intn(3)])
			}
		case u < haste*22/10 && s.faults:
			s.fault()
		case u < haste*22/10+pace:
			i := pick(s.choice, s.sources)
			s.publish(i)
			s.readTwin(i)
		default:
			if !s.move() {
				s.publish(pick(s.choice, s.sources))
			}
		}
	}
}

func (s *schedule) subscribeAny(p *client) {
	if !p.connected() {
		return
	}
	if id := string(rune('a' + s.choice.Intn(3))); p.subs[id] == nil {
		s.subscribe(p, id)
	}
}

func (s *schedule) subscribe(p *client, id string) {
	keep, trigger := protocol.KeepAll, protocol.TriggerEvery
	switch s.choice.Intn(4) {
	case 0:
		keep = protocol.KeepLatest
	case 1:
		trigger = protocol.TriggerChange
	}
	p.subscribe(id, 1+s.choice.Intn(3), keep, trigger)
}

// act has a client do something.
func (s *schedule) act(p *client) {
	if s.calm {
		s.settle()
	}
	u, y := s.choice.Intn(100), s.choice.Intn(len(s.brokers))
	roam := func() { p.detach(); p.attach(y) }
	if s.choice.Intn(2) == 0 && p.connected() && !p.anonymous && (p.session != "" || !s.late) { // no library moves before its first welcome
		roam = func() { p.move(y) } // the connection in use goes on meanwhile
	}
	switch {
	case s.anew && p.connected() && p.next == nil && y%2 == 0 && s.beginAnew(p):
	case p.connected() && u < 35:
		p.detach()
		if s.absent {
			s.changeAway(p)
		}
	case !p.connected() || u < 70:
		if !s.quietNow(p) {
			roam()
		} else {
			price, beyond := s.priceOfRoam(p, y)
			s.quiet("roam", roam, price, beyond)
		}
	case u < 80 || len(p.subs) == 0:
		s.quietSubscribe(p)
	default:
		id := pick(s.choice, sortedKeys(p.subs))
		price := messages{subscribe: s.hops(p)}
		if u < 90 {
			every := 1 + s.choice.Intn(3)
			if every == len(p.subs[id].sub.Condition) {
				price = messages{}
			}
			s.quiet("update", func() { p.update(id, every) }, price, 0)
		} else {
			s.quiet("unsubscribe", func() { p.unsubscribe(id) }, price, 0)
		}
	}
}

// beginAnew ends one of a client's subscriptions to changes and begins it again,
// alike. The client's edge may crash then, sooner or later. It reports whether there
// was one.
func (s *schedule) beginAnew(p *client) bool {
	var all []string
	for _, id := range sortedKeys(p.subs) {
		if p.subs[id].sub.Trigger == protocol.TriggerChange {
			all = append(all, id)
		}
	}
	if len(all) == 0 {
		return false
	}
	id, at := pick(s.choice, all), p.at
	again := *p.subs[id].sub
	p.unsubscribe(id)
	p.subscribes(&again)
	s.marks["begun anew"]++
	if s.choice.Intn(2) == 0 {
		for range s.choice.Intn(40) {
			s.move()
		}
		if s.choice.Intn(2) == 0 {
			s.period()
			s.period()
		}
		s.crash(at)
	}
	return true
}

// changeAway has a client change what it subscribes to while it is away. What has
// ended and begins again meanwhile would be the same for all who hear its hello.
func (s *schedule) changeAway(p *client) {
	ended := map[string]bool{}
	for range s.choice.Intn(3) {
		id := string(rune('a' + s.choice.Intn(3)))
		switch {
		case p.subs[id] == nil && !ended[id]:
			s.subscribe(p, id)
		case p.subs[id] != nil && s.choice.Intn(2) == 0:
			p.update(id, 1+s.choice.Intn(3))
		case p.subs[id] != nil:
			p.unsubscribe(id)
			ended[id] = true
		}
		s.marks["changed away"]++
	}
}
