// Package node runs a broker: one goroutine at a time feeds the overlay's state
// machine what clients and robots send, and carries out what it says. The
// rules are in bridge/overlay; nothing is decided here. See DESIGN.md.
package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/node/hostapi"
	"callboard/bridge/node/internal/blindness"
	"callboard/bridge/node/internal/commands"
	"callboard/bridge/node/internal/listing"
	"callboard/bridge/node/internal/membership"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/node/internal/posefetch"
	"callboard/bridge/node/internal/queue"
	"callboard/bridge/node/internal/sets"
	"callboard/bridge/node/internal/standing"
	"callboard/bridge/node/internal/stored"
	"callboard/bridge/node/internal/warnings"
	"callboard/bridge/node/internal/worlds"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/robots/shadow"
	"callboard/internal/clock"
	"callboard/internal/metric"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

const (
	defaultQueue = 65536
	clientQueue  = 4096      // inputs that may wait before clients are made to
	minQueue     = 1 << 20   // bytes of readings that may wait at least
	chunk        = 512       // inputs between two writes to the store
	chunkBytes   = 256 << 10 // of tasks' bodies in those, which then are in the processor's cache still

	// writtenAtOnce is how many notifications of one step the stepping goroutine
	// writes itself while nothing else waits for it: that saves waking as many
	// goroutines. What is beyond is left to those, on all processors.
	writtenAtOnce = 16
)

// item is one thing for the broker's goroutine to do.
type item struct {
	in       api.Input
	compiled []*subscribe.Subscription // of the subscriptions in in, in their order
	matched  *subscribe.Matched        // instead of in: a reading
	together []*subscribe.Matched      // instead of matched: those of one message, perhaps none
	piece    *shadow.Piece             // with together: what the session has done
	robot    string                    // that they are of
	decoded  api.Instant               // when it was decoded from Player's bytes
	repeat   bool                      // with a hello: see protocol.Hello.Blind
	ask      func()                    // instead of in: a question to the state machine
}

// Node is the runtime of one broker. It is a clientapi.Broker and a robots.Sink.
type Node struct {
	busySince atomic.Int64 // see Busy; 0: it is not
	turnSince atomic.Int64 // see Delay; 0: no turn runs

	config    Config
	log       *slog.Logger
	queue     *queue.Queue[item]
	robots    *robots.Robots
	links     Links         // nil: a broker without neighbours
	robotNews chan struct{} // holds one
	restored  chan struct{} // closed once an earlier life is back
	rests     atomic.Bool   // it only restores, until Begin

	// stepping is held by whoever has the state machine take something in or
	// carries out what it says; all below is under it.
	stepping sync.Mutex
	spare    []item      // for the queue, from stepMeanwhile
	matched  api.Matched // see reading
	broker   *overlay.Broker
	compiled map[*api.Subscription]*subscribe.Subscription
	kept     <-chan struct{}             // nil: outputs wait for no store
	terms    Terms                       // nil: the broker is of no pair
	bounded  Bounded                     // nil: the store takes all that comes
	term     uint64                      // that connections have been told of
	held     held                        // outputs that wait for it
	beside   []byte                      // for the standby, with the next batch
	roster   uint64                      // the version of it that the standby was told
	past     map[string]api.Availability // of a standby: the active's roster
	started  bool                        // Run is on
	stepped  bool                        // there are records and outputs to carry out
	soon     []*conn                     // whose outboxes are to be flushed
	frames   []*api.Frame                // scratch, of doAll
	timer    *time.Timer                 // runs out at armed
	armed    api.Instant

	conns connections

	running sync.WaitGroup // goroutines that Run waits for

	lostMu sync.Mutex
	lost   map[string]uint64 // readings dropped for want of room, by robot

	// The parts; see DESIGN.md.
	urgent       urgentInputs
	supplies     *blindness.Supplies
	blindness    *blindness.Reporter
	skips        listing.Skips
	lists        *listing.Lists
	peers        *peers.Network
	stored       *stored.Mirror
	orders       *standing.Orders
	warner       *warnings.Warner
	sets         *sets.Sets
	hosting      hostapi.Service
	members      *membership.Roll
	worlds       *worlds.Exchange
	commands     *commands.Router
	arguments    argumentClaims
	backpressure backpressure
	dropped      *metric.Counter // readings for which the queue had no room
}

// New makes a node. Attach gives it its robots, Run runs it.
func New(c Config) (*Node, error) {
	if c.Matcher == nil {
		return nil, errors.New("node: no matcher given")
	}
	if c.NewHosting == nil {
		return nil, errors.New("node: no hosting of published robots given")
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if !c.Clock.Started() {
		c.Clock = clock.New()
	}
	if c.QueueLength <= 0 {
		c.QueueLength = defaultQueue
	}
	broker, err := overlay.New(c.Overlay)
	if err != nil {
		return nil, err
	}
	n := &Node{
		config:    c,
		restored:  make(chan struct{}),
		robotNews: make(chan struct{}, 1),
		log:       c.Logger,
		queue:     queue.New[item](min(clientQueue, c.QueueLength), c.QueueLength),
		broker:    broker,
		compiled:  map[*api.Subscription]*subscribe.Subscription{},
		conns:     connections{byID: map[api.Conn]*conn{}},
		lost:      map[string]uint64{},
		urgent:    urgentInputs{ready: make(chan struct{}, 1)},
	}
	n.peers = newNetwork(n)
	n.stored = stored.New(n.awaitStored)
	n.sets = sets.New(sets.Config{
		Network: n.peers, Matcher: c.Matcher, Recorder: c.Recorder, Later: n.later, Step: n.take, SendBeside: n.sendBeside,
		AddBeside: func(x shadow.Item) { n.beside = shadow.Append(n.beside, x) },
	})
	n.store(c.Store)
	heartbeat, session := broker.Periods()
	n.blindness = blindness.NewReporter(blindness.Config{
		Network: n.peers, Matcher: c.Matcher, Outbox: n.conns.outbox, BusyWithin: n.busyWithin,
		Heartbeat: time.Duration(heartbeat) * time.Microsecond, Session: time.Duration(session) * time.Microsecond,
	})
	n.addRobotParts()
	n.rests.Store(c.Sides != nil)
	if m := c.Overlay.Memory; m > 0 {
		n.queue.MaxBytes = int(max(m/16, minQueue))
	}
	n.measure(cmp.Or(c.Metrics, metric.New()))
	return n, nil
}

// store has the broker's records go to a store.
func (n *Node) store(s Store) {
	n.config.Store = s
	n.stored.Store = s
	if s != nil {
		n.kept = s.Changed()
		n.terms, _ = s.(Terms)
		n.bounded, _ = s.(Bounded)
	}
}

// Restore has a broker that is not run yet restore what another process of it has
// stored.
func (n *Node) Restore(records []api.Record) {
	n.stepping.Lock()
	defer n.stepping.Unlock()
	n.stored.Restore(records)
	n.hosting.Restore(records)
	for some := range slices.Chunk(records, chunk) {
		n.broker.Step(n.instant(), &api.Restore{Records: some})
	}
}

// Begin says, before Run, how the broker begins that has restored what it has: with
// a store. What robots have told before is not known: they are to tell it again.
// goOn are robots with which its sessions go on as those of the active would have.
func (n *Node) Begin(s Store, lost bool, goOn []string) {
	n.config.Lost, n.config.GoOn = lost, goOn
	n.store(s)
	n.rests.Store(false)
}

// instant is the time that the state machine goes by.
func (n *Node) instant() api.Instant { return api.Instant(n.config.Clock.Micro()) }

// Run restores the broker's state and serves until ctx ends; what was posted
// before is still done.
func (n *Node) Run(ctx context.Context) error {
	if n.robots == nil {
		return errors.New("node: no robots attached")
	}
	answering, cancel := context.WithCancel(context.WithoutCancel(ctx))
	n.peers.Lifetime = answering
	defer n.running.Wait()
	defer cancel()
	n.timer = time.NewTimer(0)
	defer n.timer.Stop()
	n.stepping.Lock()
	begun := n.begin(ctx)
	n.started = begun
	n.stepping.Unlock()
	if !begun {
		n.close()
		return nil
	}
	beside, stop := context.WithCancel(ctx)
	n.members.Restore(n.stored.Take(api.SpaceMembers), n.stored.Take(api.SpaceRoutes))
	n.robots.Memory().KeepIn(&stored.Records{Mirror: n.stored})
	n.members.Start(beside)
	for _, robot := range n.hosting.Resume(n.robots) {
		n.Robot(robots.Event{Robot: robot, World: n.robots.Publishers().WorldOf(robot)})
	}
	n.sets.Start(beside, n.robots)
	fetching := &posefetch.Clients{Network: n.peers, Hub: n.robots.Poses(), Connect: n.Connect, Disconnect: n.Disconnect, Later: n.later, Step: n.take}
	fetching.LocalTime = n.commands.Clocks.LocalTime
	n.running.Go(func() { fetching.Run(beside) })
	n.running.Go(func() { n.warner.Run(beside) })
	n.running.Go(func() { n.worlds.Run(beside) })
	n.running.Go(func() { n.hosting.Run(beside, n.restored) })
	n.running.Go(func() { n.blindness.Run(beside, n.supplies) })
	n.running.Go(func() { n.commands.Clocks.Run(beside) })
	n.orders.Start(beside)
	defer stop()
	var record <-chan time.Time
	if n.terms != nil && n.config.Recorder != nil {
		ticks := time.NewTicker(n.config.RecordEach)
		defer ticks.Stop()
		record = ticks.C
	}
	defer n.busySince.Store(0)
	var spent []item
	for restored := false; ; {
		if !restored && n.sets.IsRestored() {
			restored = true
			close(n.restored)
		}
		due, ready, timer := false, n.queue.Ready, n.timer.C
		if n.kept != nil && n.full() { // time stands still, too: what has arrived comes before any verdict
			ready, timer = nil, nil
		}
		n.urgent.paused.Store(ready == nil)
		n.busySince.Store(0)
		select {
		case <-ready:
		case <-timer:
			due = true
		case <-n.urgent.ready:
			n.busySince.Store(int64(n.instant()))
			n.turnUrgent()
			continue
		case <-n.kept:
			n.busySince.Store(int64(n.instant()))
			if err := n.storeSays(); err != nil {
				n.end()
				return fmt.Errorf("the store no longer accepts this broker's writes: %w", err)
			}
			continue
		case <-record:
			n.busySince.Store(int64(n.instant()))
			n.tellStandby()
			continue
		case <-ctx.Done():
			n.members.Store()
			n.end()
			return nil
		}
		n.busySince.Store(int64(n.instant()))
		spent = n.turn(due, spent)
	}
}

// close refuses what comes from now on.
func (n *Node) close() {
	queue.Close(n.queue)
	n.sets.Close()
}

// end does what was posted before and takes nothing more. What the store has not
// kept by then does not go out.
func (n *Node) end() {
	n.stepping.Lock()
	defer n.stepping.Unlock()
	n.close()
	n.work(queue.Take(n.queue, nil))
	n.backpressure.set(true)
	n.started = false
}

// turn does all that waits, and what is due.
func (n *Node) turn(due bool, spent []item) []item {
	n.turnSince.Store(int64(n.instant()))
	defer n.turnSince.Store(0)
	n.stepping.Lock()
	defer n.stepping.Unlock()
	n.carryOut() // what a reading's step has left
	if due {
		n.take(n.instant(), &api.Tick{})
	}
	taken := queue.Take(n.queue, spent)
	n.work(taken)
	clear(taken)
	n.tellLost()
	n.carryOut()
	n.backpressure.set(n.broker.Crowded() == 0)
	n.arm()
	return taken
}

// arm sets the timer to the state machine's deadline.
func (n *Node) arm() {
	n.armed = n.broker.Deadline()
	n.timer.Reset(time.Duration(n.armed-n.instant()) * time.Microsecond)
}

// atOnce has the state machine take a reading in, in the goroutine of the
// robot's session, if nothing else is being done or waits: that saves waking
// the broker's goroutine. What could make the session wait (the disk) is left to
// the broker's goroutine, and until that has done it readings go through the queue.
func (n *Node) atOnce(it *item) bool {
	if !n.tryStepping() {
		return false
	}
	defer n.stepping.Unlock()
	if !queue.Attend(n.queue) {
		return false
	}
	defer queue.Leave(n.queue)
	n.step(n.instant(), it)
	n.carryOutAtOnce()
	return true
}

// tryStepping takes the lock stepping, if that is free and a reading's step can be carried out
// at once.
func (n *Node) tryStepping() bool {
	if !n.stepping.TryLock() {
		return false
	}
	if !n.started || n.stepped || n.kept != nil {
		n.stepping.Unlock()
		return false
	}
	return true
}

// maxAtOnce is how many readings that wait are taken in beside the broker's goroutine.
const maxAtOnce = 16

// carryOutAtOnce carries out what has been stepped, with a few readings that wait.
func (n *Node) carryOutAtOnce() {
	left := maxAtOnce
	for n.stepMeanwhile(&left); n.stepped; n.stepMeanwhile(&left) {
		n.backpressure.set(n.broker.Crowded() == 0)
		if !n.light() {
			queue.Signal(n.queue)
			return
		}
		n.carryOut()
	}
	if n.broker.Deadline() < n.armed {
		n.arm()
	}
}

// stepMeanwhile takes in the readings that wait, if nothing else has,
// and they are no more than left.
func (n *Node) stepMeanwhile(left *int) {
	taken := queue.TakeFew(n.queue, n.spare, *left, func(it *item) bool { return it.matched != nil })
	if taken == nil {
		return
	}
	for i := range taken {
		n.step(n.instant(), &taken[i])
	}
	clear(taken)
	n.spare, *left = taken, *left-len(taken)
}

// Restored is closed once the sets of an earlier life are in the matcher. A
// reading that is tested before is tested by some of them only: robots are not
// to be read until then.
func (n *Node) Restored() <-chan struct{} { return n.restored }

// begin brings the earlier life back and makes the robots known. It returns
// false if ctx ended meanwhile: then nothing has begun.
func (n *Node) begin(ctx context.Context) bool {
	now := n.instant()
	for some := range slices.Chunk(n.config.Restore, chunk) {
		if ctx.Err() != nil {
			return false
		}
		n.take(now, &api.Restore{Records: some})
	}
	n.stored.Restore(n.config.Restore)
	n.hosting.Restore(n.config.Restore)
	n.hosting.RestoreTurns()
	n.config.Restore = nil
	if err := n.stored.Unread(); err != nil {
		n.log.Error("some stored values cannot be read; check the robots and their holds", "error", err)
	}
	n.orders.Restore()
	n.take(now, &api.Start{StoreLost: n.config.Lost, Stopped: n.config.Stopped, Robots: n.config.GoOn, Past: slices.Collect(maps.Values(n.past))})
	for _, r := range n.robots.List() {
		n.take(now, &api.Advertise{Robot: r.Robot, World: r.World, Turn: n.turnOf(r.Robot)})
	}
	n.carryOut()
	if n.config.Lost {
		n.stored.AssumeOwed()
	}
	n.sets.EndUnrestored()
	return true
}

// light reports whether carrying out what has been stepped waits for nothing.
func (n *Node) light() bool { return n.config.Store == nil || len(n.broker.Records()) == 0 }

// work takes inputs in, in order.
func (n *Node) work(items []item) {
	for len(items) > 0 {
		items = n.stepBatch(items)
		n.carryOut()
		n.backpressure.set(n.broker.Crowded() == 0)
	}
}

// batchOf returns how many of the first items are stored together.
func batchOf(items []item) (n int) {
	for bytes := 0; n < min(chunk, len(items)) && bytes < chunkBytes; n++ {
		switch in := items[n].in.(type) {
		case *api.RequestTask:
			bytes += len(in.Body)
		case *api.DoneTask:
			bytes += len(in.Body)
		}
	}
	return n
}

func (n *Node) step(now api.Instant, it *item) {
	if it.ask != nil {
		it.ask()
		return
	}
	switch {
	case it.matched != nil:
		n.take(now, n.reading(it.matched, it))
		return
	case it.piece != nil:
		for _, m := range it.together {
			n.take(now, n.reading(m, it))
		}
		n.beside = it.piece.Stepped(n.beside)
		if len(it.together) == 0 {
			n.take(now, &api.Tick{}) // a step sends it
		}
		return
	}
	for i, s := range subscriptionsOf(it.in) {
		n.compiled[s] = it.compiled[i]
	}
	n.take(now, it.in)
	n.noteWarnings(it)
}

// take has the state machine take an input in.
func (n *Node) take(now api.Instant, in api.Input) {
	n.broker.Step(now, in)
	n.stepped = true
}

// carryOut stores the records of the steps so far, then does what they say.
func (n *Node) carryOut() {
	if n.stepped {
		n.stepped = false
		n.carryOutStep()
	}
	clear(n.compiled)
}

func (n *Node) carryOutStep() {
	records, outputs := n.broker.Records(), n.broker.Outputs()
	if n.kept != nil {
		n.hold(records, outputs)
		return
	}
	if len(records) > 0 && n.config.Store != nil {
		n.config.Store.Append(records)
	}
	n.doAll(outputs)
}

// doAll carries outputs out, in order.
func (n *Node) doAll(outputs []api.Output) {
	later := len(outputs) // up to it notifications are left to the connections' own goroutines
	if queue.Length(n.queue) == 0 {
		later -= writtenAtOnce
	}
	for i, out := range outputs {
		if frame, ok := out.(*api.Frame); ok { // a step's stand together
			n.frames = append(n.frames, frame)
			continue
		}
		n.sendFrames()
		n.do(out, i >= later)
	}
	n.sendFrames()
	for _, c := range slices.Compact(n.soon) {
		c.out.Flush()
	}
	clear(n.soon)
	n.soon = n.soon[:0]
}

// sendFrames sends the frames that were put out one after the other.
func (n *Node) sendFrames() {
	if len(n.frames) > 0 && n.links != nil {
		n.links.Send(n.frames...)
	}
	clear(n.frames)
	n.frames = n.frames[:0]
}

func (n *Node) do(out api.Output, now bool) {
	switch o := out.(type) {
	case *api.Notify:
		c := n.conns.find(o.Conn)
		switch {
		case c == nil:
		case now:
			c.out.NotifySoon(notification(o), n.arrived(o.Reading))
			n.soon = append(n.soon, c)
		default:
			c.out.Notify(notification(o), n.arrived(o.Reading))
		}
	case *api.Send:
		if c := n.conns.find(o.Conn); c != nil {
			c.out.Send(n.warner.Add(&c.warnings, n.termed(o.Message)))
			n.noteSent(c, o.Message)
		}
	case *api.Heartbeat:
		o.Message.Term = n.term
		n.conns.beat(&o.Message)
	case *api.Close:
		if c := n.conns.find(o.Conn); c != nil {
			c.out.Close(o.Code, o.Reason)
		}
	case *api.RobotRefused:
		n.peers.NoteRefusal(o)
		n.supplies.Events.Add(1)
		n.robots.Poses().Refuse(o.Robot, o.Refused)
	case *api.QueueDoubled:
		n.log.Warn("another broker declares the same queue; remove it from one of the configurations", "queue", o.Queue, "broker", o.Rival, "tasks_go_to", o.Holder)
	case *api.Asked:
		n.peers.Asked(o)
	case *api.Answered:
		n.peers.Answered(o)
	case *api.Install:
		n.sets.Install(o, n.compiled, !n.started)
	case *api.Uninstall:
		n.skips.Forget(o.Handle)
		n.sets.Uninstall(o.Handle)
	case *api.Execute:
		n.commands.Execute(o)
	default:
		panic(fmt.Sprintf("node: the overlay gave a %T", out))
	}
}

// arrived returns when a reading was decoded, zero if it is of an earlier life.
func (n *Node) arrived(r *api.Reading) time.Time {
	if r.Arrived == 0 {
		return time.Time{}
	}
	return n.config.Clock.Time(int64(r.Arrived))
}

func notification(o *api.Notify) protocol.Notify {
	m := protocol.Notify{
		Op: protocol.OpNotify, Source: o.Source, Seq: o.Seq, Skipped: o.Skipped,
		Robot: o.Reading.Robot, Interface: o.Reading.Interface, Index: o.Reading.Index, Time: o.Reading.Time, Trial: o.Reading.Trial,
		Subscriptions: o.Subscriptions, Latest: o.Latest,
	}
	if protocol.WantsReading(o.Subscriptions) {
		m.Reading = o.Reading.JSON
	}
	if protocol.WantsMessages(o.Subscriptions) {
		m.Messages = o.Reading.Messages
	}
	return m
}

// ask has f run by the broker's goroutine, behind all that was posted before,
// and waits for it.
func (n *Node) ask(ctx context.Context, f func()) error {
	done := make(chan struct{})
	if err := queue.Post(n.queue, ctx, item{ask: func() { f(); close(done) }}); err != nil {
		return err
	}
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// later has f run by the broker's goroutine, after all that is queued. It never waits.
func (n *Node) later(f func()) { queue.Must(n.queue, item{ask: f}) }
