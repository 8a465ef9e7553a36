package client

import (
	"context"
	"iter"
	"sync"
	"time"

	"callboard/player/epoll"
)

const (
	// A burst is over after so many reads, or after so long. Sessions that have something
	// to read then are quicker in their own goroutines, on all processors.
	burstReads = 16
	burstTime  = 2 * time.Millisecond

	// aloneFor is how long a session reads by itself once it was too much for a burst.
	aloneFor = 2 * time.Second
)

// Poller reads for the sessions of several clients in one goroutine, as long as that is
// little work. The robots of a simulated world send at the same moment: that burst then
// wakes one thread once, and what comes of it can be written together.
type Poller struct {
	burst func(read func())
	limit time.Duration // burstTime, but in tests

	mu    sync.Mutex
	set   *epoll.Set          // nil: it does not run
	lent  map[uint64]*session // by key
	last  uint64              // key
	began time.Time           // of the burst; zero: there is none
}

// NewPoller makes one for Config.Poller. burst is to call read, in which the Handlers
// get all that has arrived.
func NewPoller(burst func(read func())) *Poller {
	return &Poller{burst: burst, limit: burstTime, lent: map[uint64]*session{}}
}

// Run reads until ctx ends. Before and after, and where the system has no epoll, each
// session reads by itself.
func (p *Poller) Run(ctx context.Context) {
	set := epoll.New()
	if set == nil {
		return
	}
	p.use(set)
	defer p.use(nil)
	context.AfterFunc(ctx, set.Close)
	var ready iter.Seq[uint64]
	var reads int
	one := func(key uint64) bool {
		p.mu.Lock()
		s, late := p.lent[key], p.late()
		p.mu.Unlock()
		if reads++; s != nil {
			s.readLent(reads <= burstReads && !late)
		}
		return ctx.Err() == nil
	}
	read := func() { ready(one) } // made once, as one is: they allocate
	set.Run(func(keys iter.Seq[uint64]) {
		ready, reads = keys, 0
		p.begin(time.Now())
		p.burst(read)
		p.begin(time.Time{})
	})
}

// use has the poller use a set, or none. Sessions that were in the last one go on by themselves.
func (p *Poller) use(set *epoll.Set) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.set = set
	for _, s := range p.lent {
		s.loan.recall()
	}
}

func (p *Poller) begin(at time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.began = at
}

// late reports whether there is a burst that has had its time. mu is held.
func (p *Poller) late() bool { return !p.began.IsZero() && time.Since(p.began) > p.limit }

// take takes a session in, and reports whether it could. A poller that is held up takes none.
func (p *Poller) take(s *session) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last++
	if p.set == nil || p.late() || p.set.Add(s.in.socket, p.last) != nil {
		return false
	}
	s.loan.key, p.lent[p.last] = p.last, s
	return true
}

// release lets go of a session, if it has it.
func (p *Poller) release(s *session) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.set != nil && s.loan.key != 0 {
		p.set.Remove(s.in.socket)
	}
	delete(p.lent, s.loan.key)
	s.loan.key = 0
}

// loan is what a session needs to be lent to a Poller.
type loan struct {
	recalled chan struct{} // holds one: the session's goroutine is to go on

	mu    sync.Mutex  // held while the poller has a turn, and to lend the session or take it back
	key   uint64      // at the poller; 0: it is not lent
	alone time.Time   // until then it is not lent
	timer *time.Timer // runs out at armed
	armed time.Time
	err   error // that ends the session
}

func (l *loan) recall() {
	select {
	case l.recalled <- struct{}{}:
	default:
	}
}

// lendable reports whether the session has nothing to do but to read a little from a socket.
// One whose server waits for it may have to wait itself (hold).
func (s *session) lendable() bool {
	return s.in.socket != nil && !s.upAt.IsZero() && !s.awaitsClients && !s.mail.Load() && !s.lastRead.Before(s.loan.alone)
}

// lend leaves the session to the poller, until it is recalled or something is due. It
// reports whether it did.
func (s *session) lend() (lent bool, err error) {
	p, l := s.cfg.Poller, &s.loan
	if p == nil || !s.lendable() {
		return false, nil
	}
	s.in.acknowledge()
	l.mu.Lock()
	defer l.mu.Unlock()
	if !p.take(s) {
		l.alone = s.lastRead.Add(aloneFor)
		return false, nil
	}
	l.timer, l.armed = time.NewTimer(time.Until(s.wake)), s.wake
	defer l.timer.Stop()
	l.mu.Unlock()
	select {
	case <-l.timer.C:
	case <-l.recalled:
	case <-s.stopping:
	}
	l.mu.Lock()
	p.release(s)
	return true, l.err
}

// readLent is the poller's turn with a session that has something to read. Without room
// in the burst, and when the session ends, its own goroutine gets it back.
func (s *session) readLent(room bool) {
	l := &s.loan
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.key == 0 {
		return
	}
	if !room {
		l.alone = time.Now().Add(aloneFor)
	} else if l.err = s.arrived(s.in.fillNow()); l.err == nil {
		l.err = s.work()
	}
	if l.err != nil || !s.lendable() {
		s.cfg.Poller.release(s)
		l.recall()
		return
	}
	s.in.acknowledge()
	if moves(l.armed, s.wake) {
		l.timer.Reset(time.Until(s.wake))
		l.armed = s.wake
	}
}
