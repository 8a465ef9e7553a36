// Package redial decides when absent Player servers are dialled again.
//
// A bounded number of servers are probed twice a second, so the cost does not grow with
// the fleet. One process usually serves many ports, so a server that answers has all
// absent servers of its host dialled at once.
package redial

import (
	"context"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"
)

const (
	roundInterval  = 500 * time.Millisecond
	probesPerRound = 64

	// A server whose sessions are shorter than briefSession is in a crash loop. After
	// briefSessionsAllowed of them in a row, it is left to its client's back-off.
	briefSession         = time.Second
	briefSessionsAllowed = 3
)

// Scheduler is shared by the servers of a broker or recorder. The zero value is ready to use.
type Scheduler struct {
	mu       sync.Mutex
	waiting  map[*Server]chan struct{} // closing the channel ends the wait
	returned map[string]bool           // hosts with a server that returned since the last round
	timer    *time.Timer               // of the next round; nil while no server waits
	round    uint64
}

// Server is one Player server. Its scheduler's lock guards its fields.
type Server struct {
	scheduler *Scheduler
	host      string
	port      uint16

	hasWaited     bool
	connectedAt   time.Time // zero while it is absent
	lostAt        time.Time // zero if it has never been connected
	briefSessions int       // in a row
	probedInRound uint64
}

// Server returns the state of a new connection to address. An address without a
// numeric port counts as a host of its own.
func (s *Scheduler) Server(address string) *Server {
	host, service, splitErr := net.SplitHostPort(address)
	port, portErr := strconv.ParseUint(service, 10, 16)
	if splitErr != nil || portErr != nil {
		return &Server{scheduler: s, host: address}
	}
	return &Server{scheduler: s, host: host, port: uint16(port)}
}

// Connected reports that a session with the server has begun.
func (server *Server) Connected() {
	s := server.scheduler
	s.mu.Lock()
	defer s.mu.Unlock()
	server.connectedAt = time.Now()
	if !server.hasWaited || s.returned[server.host] {
		return
	}
	s.returned[server.host] = true
	s.wakeHosts(map[string]bool{server.host: true})
}

// Wait returns when the server is to be dialled, after backoff at the latest, or when ctx ends.
func (server *Server) Wait(ctx context.Context, backoff time.Duration) {
	woken := server.scheduler.add(server)
	defer server.scheduler.remove(server)
	select {
	case <-woken:
	case <-time.After(backoff):
	case <-ctx.Done():
	}
}

// add returns the channel that ends a server's wait, or nil for one in a crash loop.
func (s *Scheduler) add(server *Server) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !server.connectedAt.IsZero() {
		server.endSession(time.Now())
		if server.briefSessions > briefSessionsAllowed {
			return nil
		}
	}
	if s.waiting == nil {
		s.waiting = map[*Server]chan struct{}{}
		s.returned = map[string]bool{}
	}
	if s.timer == nil {
		s.timer = time.AfterFunc(roundInterval, s.runRound)
	}
	server.hasWaited = true
	woken := make(chan struct{})
	s.waiting[server] = woken
	return woken
}

func (server *Server) endSession(now time.Time) {
	if now.Sub(server.connectedAt) < briefSession {
		server.briefSessions++
	} else {
		server.briefSessions = 0
	}
	server.connectedAt = time.Time{}
	server.lostAt = now
}

func (s *Scheduler) remove(server *Server) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.waiting, server)
}

func (s *Scheduler) runRound() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.round++
	s.wakeHosts(s.returned) // again, because a process opens its ports one after another
	clear(s.returned)
	for _, server := range chooseProbes(slices.Collect(maps.Keys(s.waiting))) {
		server.probedInRound = s.round
		s.wake(server)
	}
	if len(s.waiting) == 0 {
		s.timer = nil
		return
	}
	s.timer.Reset(roundInterval)
}

func (s *Scheduler) wakeHosts(hosts map[string]bool) {
	for server := range s.waiting {
		if hosts[server.host] {
			s.wake(server)
		}
	}
}

func (s *Scheduler) wake(server *Server) {
	close(s.waiting[server])
	delete(s.waiting, server)
}
