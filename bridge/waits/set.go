// Package waits answers the requests read and wait of one connection. See DESIGN.md.
package waits

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"callboard/bridge/clientapi"
	"callboard/subscribe/protocol"
)

// maxOpen bounds a connection's waits, and its reads.
const maxOpen = 1024

// Config is what a Set needs.
type Config struct {
	Broker clientapi.Broker // a clientapi.ReadBroker, unless Run is set
	Run    Run              // nil: the broker is live
	Grant  clientapi.Grant  // of the program
	Remote string           // its address

	// Reconnect closes the connection, so that the client repeats its requests at an available broker. It must not block.
	Reconnect func(reason string)

	// Settled is called when Set.Unraised has lost an interruption.
	Settled func()

	// These are for a live broker.
	BrokerID  string
	Go        func(func())            // starts a goroutine
	IsDriving func(robot string) bool // by a velocity of the program
	Waiting   func()                  // the program has begun to wait, so Set.Waits has changed
}

// Set is the reads and waits of one connection. Read, Wait and Close belong to its reading goroutine.
type Set struct {
	config        Config
	ctx           context.Context // has no sender, whose motions would end with a wait's session
	cancel        context.CancelFunc
	interruptions interruptions
	activity      activity
	run           runState

	mu       sync.Mutex
	open     map[string]*wait // by name
	reads    int
	isClosed bool
}

// New returns an empty set, whose work ends with ctx.
func New(ctx context.Context, config Config) *Set {
	s := &Set{config: config, open: map[string]*wait{}}
	s.config.Grant = clientapi.Grant{Token: config.Grant.Token, Robots: config.Grant.Robots, Subscribe: true}
	s.ctx, s.cancel = context.WithCancel(ctx)
	return s
}

// Wait takes a request, as clientapi.WaitConn does.
func (s *Set) Wait(m protocol.Wait, answer clientapi.Answer) error {
	s.closeFinishedReads()
	w, err := s.findOrOpen(m)
	if s.isAbandoned(err) {
		return nil
	}
	if err != nil {
		return err
	}
	if m.End {
		s.end(w, true)
		answer(nil, nil)
		return nil
	}
	w.mu.Lock()
	isBusy := w.pending != nil
	w.mu.Unlock()
	if isBusy {
		return fail(protocol.Conflict, "the wait already has an open request")
	}
	s.ask(w, answer)
	return nil
}

// isAbandoned has the client reconnect if an error says that this broker is leaving. The request then gets no reply.
func (s *Set) isAbandoned(err error) bool {
	if err == nil || protocol.ProblemOf(err).Code != protocol.Unavailable {
		return false
	}
	s.config.Reconnect(protocol.ProblemOf(err).Message)
	return true
}

// ask has a wait answer a request, now or later.
func (s *Set) ask(w *wait, answer clientapi.Answer) {
	if s.config.Run != nil {
		s.askInRun(w, answer)
		return
	}
	s.askLive(w, answer)
}

func (s *Set) findOrOpen(m protocol.Wait) (*wait, error) {
	s.mu.Lock()
	w, count := s.open[m.Name], len(s.open)
	s.mu.Unlock()
	if w != nil {
		return w, nil
	}
	if count >= maxOpen && !m.End {
		return nil, fail(protocol.Overloaded, "%d waits of this connection are open, which is the limit", maxOpen)
	}
	from, err := parseCursor(m.Cursor)
	if err != nil {
		return nil, err
	}
	if robot := from.Clock.Robot; robot != "" && !s.config.Grant.Allows(robot) {
		return nil, fail(protocol.Forbidden, "the token does not allow robot %.64q", robot)
	}
	w = newWait(m, from, s.interruptions.numberWait())
	if err := s.attach(w); err != nil {
		return nil, err
	}
	return w, nil
}

// attach begins or resumes the session of a wait.
func (s *Set) attach(w *wait) error {
	isLive := s.config.Run == nil
	hello := w.hello(s.config.BrokerID, isLive)
	if isLive {
		w.marks.began = time.Now()
		w.pace.countedUntil = w.marks.began
	}
	w.conn = s.config.Broker.Connect(&outbox{w, s.config.Reconnect}, s.config.Remote)
	ctx, cancel := context.WithCancel(s.ctx)
	w.stop = cancel
	err := s.config.Broker.Hello(ctx, w.conn, hello, s.config.Grant)
	if err == nil {
		err = s.add(w)
	}
	if err != nil {
		s.end(w, true)
		return err
	}
	if isLive && !w.spec.End {
		s.config.Go(func() { s.serve(ctx, w) })
		s.config.Go(func() { s.followClock(ctx, w) })
	}
	return nil
}

func (s *Set) add(w *wait) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isClosed {
		return errors.New("the connection has ended")
	}
	s.open[w.spec.Name] = w
	return nil
}

// end detaches a wait, and cancels its open request. With isGoodbye, its session ends too.
func (s *Set) end(w *wait, isGoodbye bool) {
	s.mu.Lock()
	delete(s.open, w.spec.Name)
	s.mu.Unlock()
	w.stop()
	w.mu.Lock()
	reply := w.pending
	w.pending = nil
	w.mu.Unlock()
	if reply != nil {
		reply(nil, fail(protocol.Cancelled, "the wait was ended"))
	}
	s.config.Broker.Disconnect(w.conn, clientapi.Ending{Closed: isGoodbye, Goodbye: isGoodbye})
}

// Close follows the end of the connection. Unless isGoodbye, the client can resume its waits.
func (s *Set) Close(isGoodbye bool) {
	s.mu.Lock()
	s.isClosed = true
	all := slices.Collect(maps.Values(s.open))
	s.mu.Unlock()
	s.cancel()
	for _, w := range all {
		s.end(w, isGoodbye || w.isRead())
	}
}

// review ends a wait whose request is open, if it has a fault. It requires w.mu.
func (s *Set) review(w *wait, isDriven func(robot string) bool) {
	w.reviewBlindness(isDriven)
	w.reviewStates(isDriven)
	hasItsMatch := w.spec.Once && w.inbox.matches > 0
	if !hasItsMatch && !w.isRead() {
		s.raiseInterruption(w)
	}
}
