package link

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"callboard/internal/deadline"
	"callboard/internal/wake"
)

// A broker that starts must know soon which neighbours it can reach. One that is to be dialed
// knocks: it sends a hello, which the other side refuses, and takes as a reason to dial at once.

// reachTime is how long a neighbour has to answer before it counts as unreachable.
const reachTime = 2 * time.Second

// waitsToBeDialed is part of the refusal of a knock.
const waitsToBeDialed = "waits to be dialed"

var errKnocked = errors.New("the neighbour has asked to be dialed")

// Tried returns a channel that is closed once each neighbour from the start of Run has a session,
// or has been found unreachable. Without Config.Knock, it is closed from the start.
func (l *Links) Tried() <-chan struct{} { return l.tried }

func (l *Links) tryNeighbours(ctx context.Context) {
	var trying sync.WaitGroup
	for _, p := range l.neighbours.Load().all {
		trying.Go(func() { p.awaitFirstTry(ctx) })
	}
	trying.Wait()
	close(l.tried)
}

func (p *peer) awaitFirstTry(ctx context.Context) {
	wait := reachTime
	if !p.dials() {
		if !p.knock(ctx) {
			return
		}
		wait += p.links.cfg.DialMax // the neighbour may have to finish an earlier dial first
	}
	select {
	case <-p.tried:
	case <-p.ended:
	case <-time.After(wait):
	case <-ctx.Done():
	}
}

// knock reports whether the neighbour runs at one of its addresses, or has dialed meanwhile.
func (p *peer) knock(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, reachTime)
	defer cancel()
	var knocking sync.WaitGroup
	var answers atomic.Bool
	n := p.configured()
	for _, address := range n.addresses() {
		knocking.Go(func() {
			if p.knockAt(ctx, n, address) {
				answers.Store(true)
				cancel()
			}
		})
	}
	knocking.Wait()
	return answers.Load() || p.currentSession() != nil
}

func (p *peer) knockAt(ctx context.Context, n Neighbour, address string) bool {
	raw, err := p.links.cfg.Transport.Dial(ctx, address)
	if err != nil {
		return false
	}
	raw = deadline.New(raw)
	defer raw.Close()
	defer context.AfterFunc(ctx, func() { raw.Close() })()
	o, err := p.links.open(ctx, raw, true)
	if err == nil {
		_, err = o.greet(p.links, n, 0, 0)
	}
	return err != nil && strings.Contains(err.Error(), waitsToBeDialed)
}

// takeKnock ends the wait before the next dial, and a session with the neighbour's predecessor.
func (p *peer) takeKnock(term uint64) {
	if s := p.currentSession(); s != nil {
		isEarlierTerm := p.term.Load() != 0 && p.term.Load() < term
		if isEarlierTerm || time.Since(s.since) > 2*reachTime { // a knock comes within reachTime of a start
			s.end(errors.New("the neighbour has started again"))
		}
	}
	wake.Signal(p.knocked)
}
