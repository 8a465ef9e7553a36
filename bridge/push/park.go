package push

import (
	"iter"
	"sync"

	"callboard/internal/epoll"
)

// parkAbove is how many sessions a server has before it parks any. Waking one
// costs two system calls and a new goroutine, which few sessions are spared.
const parkAbove = 64

// parking holds the sessions whose clients say nothing. A parked session has no
// goroutine and no read buffer. It is woken when its socket can be read, when it is
// pinged (so that a reader sees its deadline pass), and when it ends. To wake one
// without need does no harm.
type parking struct {
	mu      sync.Mutex
	poller  *epoll.Set          // nil until a session is parked
	parked  map[uint64]*session // by session.key
	running sync.WaitGroup
}

// open starts the poller if there is none, and reports whether it runs. mu is held.
func (p *parking) open() bool {
	if p.poller == nil {
		if p.poller = epoll.New(); p.poller == nil {
			return false
		}
		p.parked = map[uint64]*session{}
		p.running.Go(func() {
			p.poller.Run(func(keys iter.Seq[uint64]) {
				for key := range keys {
					p.wake(key)
				}
			})
		})
	}
	return true
}

// close stops the poller. All sessions have ended.
func (p *parking) close() {
	if p.poller != nil {
		p.poller.Close()
		p.running.Wait()
	}
}

// park parks a session, unless it is ending. If it reports true, the session is no
// longer the caller's.
func (p *parking) park(s *session) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.outbox.ended() != nil || !p.open() || p.poller.Once(s.raw.socket, s.key) != nil {
		return false
	}
	s.raw.dropBuffer()
	p.parked[s.key] = s
	return true
}

// wake has a session read on, if it is parked.
func (p *parking) wake(key uint64) {
	p.mu.Lock()
	s := p.parked[key]
	delete(p.parked, key)
	p.mu.Unlock()
	if s != nil {
		s.raw.takeBuffer()
		go s.run()
	}
}
