package gateway

import (
	"math"
	"slices"
	"sync"
	"time"

	"callboard/player"
	"callboard/player/server"
)

// probe is another broker's request for the clock of a robot's server.
type probe struct {
	robot     string
	arrivedAt time.Time
	answer    func(player.ClockReport)
}

// probes are those that wait for a round trip to one server. Its exported methods are for that
// server's session. A robot of "" stands for all.
type probes struct {
	mu      sync.Mutex
	ask     func(robot string) // starts a round trip, unless one is in flight
	waiting []*probe
}

func (p *probe) isFor(robot string) bool { return robot == "" || robot == p.robot }

// AttachProbes sets the function that starts a round trip.
func (p *probes) AttachProbes(ask func(robot string)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ask = ask
}

// ProbedRobots returns the robot of each probe that waits.
func (p *probes) ProbedRobots() (robots []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, one := range p.waiting {
		robots = append(robots, one.robot)
	}
	return robots
}

// AnswerProbes takes a round trip, in order with the readings. It says nothing about the link
// after it was sent, so later probes wait for the next one.
func (p *probes) AnswerProbes(robot string, sent time.Time, report player.ClockReport) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = slices.DeleteFunc(p.waiting, func(one *probe) bool {
		isCovered := one.isFor(robot) && !sent.Before(one.arrivedAt)
		if isCovered {
			one.answer(report)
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
	if ask == nil { // the session reports no round trips
		one.answer(player.ClockReport{Clock: math.NaN()})
		return
	}
	ask(one.robot)
}

func (p *probes) removeProbe(one *probe) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = slices.DeleteFunc(p.waiting, func(other *probe) bool { return other == one })
}

// forwardProbe implements server.Prober.
func (p *port) forwardProbe(of server.Driver, answer func(player.ClockReport)) (cancel func()) {
	named, isNamed := of.(*robot)
	if !isNamed {
		if p.hasSeveralClocks() {
			return nil
		}
		named = p.robots[0]
	}
	one := &probe{robot: named.name, arrivedAt: time.Now(), answer: answer}
	named.remote.addProbe(one)
	return func() { named.remote.removeProbe(one) }
}

// hasSeveralClocks reports whether the port's robots may be those of different servers.
func (p *port) hasSeveralClocks() bool {
	first := p.robots[0].remote
	if first != p.robots[len(p.robots)-1].remote {
		return true
	}
	upstream := first.client.Load()
	return len(p.robots) > 1 && upstream != nil && upstream.HasSeveralClocks()
}
