package gateway

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/player/server"
)

// probe is another broker's request for the clock of a robot's server.
type probe struct {
	arrivedAt time.Time
	answer    func(clock float64, isEcho bool)
}

// probes are those that wait for a round trip to one server. Its exported methods are for that
// server's session.
type probes struct {
	mu      sync.Mutex
	ask     func() // starts a round trip, unless one is in flight
	waiting []*probe
}

// AttachProbes sets the function that starts a round trip.
func (p *probes) AttachProbes(ask func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ask = ask
}

// HasProbes reports whether any probe waits.
func (p *probes) HasProbes() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.waiting) > 0
}

// AnswerProbes takes a round trip, in order with the readings. It says nothing about the link
// after it was sent, so later probes wait for the next one.
func (p *probes) AnswerProbes(sent time.Time, clock float64, isEcho bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = slices.DeleteFunc(p.waiting, func(one *probe) bool {
		isCovered := !sent.Before(one.arrivedAt)
		if isCovered {
			one.answer(clock, isEcho)
		}
		return isCovered
	})
}

func (p *probes) addProbe(one *probe) {
	p.mu.Lock()
	ask := p.ask
	if ask != nil {
		p.waiting = append(p.waiting, one)
	}
	p.mu.Unlock()
	if ask == nil { // the session reports no round trips, so no delay may be excused
		one.answer(math.NaN(), false)
		return
	}
	ask()
}

func (p *probes) removeProbe(one *probe) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = slices.DeleteFunc(p.waiting, func(other *probe) bool { return other == one })
}

// forwardProbe implements server.Config.Probe.
func (p *port) forwardProbe(opened []server.Driver, answer func(clock float64, isEcho bool)) (cancel func()) {
	remotes := p.remotesOf(opened)
	switch {
	case len(remotes) == 0:
		answer(p.now(), true)
	case len(remotes) > 1:
		answer = p.afterAll(len(remotes), answer)
	}
	one := &probe{arrivedAt: time.Now(), answer: answer}
	for r := range remotes {
		r.addProbe(one)
	}
	return func() {
		for r := range remotes {
			r.removeProbe(one)
		}
	}
}

// remotesOf returns the port's only server, or else those that a program reads.
func (p *port) remotesOf(opened []server.Driver) map[*remote]bool {
	remotes := map[*remote]bool{}
	if first := p.robots[0].remote; first == p.robots[len(p.robots)-1].remote {
		remotes[first] = true
	}
	for _, driver := range opened {
		if r, ok := driver.(*robot); ok {
			remotes[r.remote] = true
		}
	}
	return remotes
}

// afterAll joins the answers of several servers. They share no clock, so the port's stands in.
func (p *port) afterAll(servers int, answer func(clock float64, isEcho bool)) func(clock float64, isEcho bool) {
	var answered atomic.Int64
	var lacksClock atomic.Bool
	return func(clock float64, _ bool) {
		if math.IsNaN(clock) {
			lacksClock.Store(true)
		}
		isLast := answered.Add(1) == int64(servers)
		if isLast && lacksClock.Load() {
			answer(math.NaN(), false)
		} else if isLast {
			answer(p.now(), true)
		}
	}
}
