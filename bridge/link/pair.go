package link

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
)

// A neighbour may be a pair: two machines of one id, which take over from each other in
// terms. It announces each term on its links. The next hello to it names the last one
// that was heard, so that a side can tell whether it knows all that was said.

// Announce tells all neighbours the term in which this side of a pair sends what follows.
// It never blocks.
func (l *Links) Announce(term uint64) {
	l.term.Store(term)
	for _, p := range l.neighbours.Load().all {
		p.announce()
	}
}

func (p *peer) announce() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if term := p.links.term.Load(); term != 0 && p.current != nil {
		piece := endPiece(binary.BigEndian.AppendUint64(beginPiece(nil, pieceTerm), term), 0)
		p.current.enqueue(outgoing{piece: piece, weight: len(piece)})
	}
}

// announced takes the neighbour's term.
func (p *peer) announced(content []byte) error {
	if len(content) != 8 {
		return fmt.Errorf("a term of %d bytes; expected 8", len(content))
	}
	p.term.Store(binary.BigEndian.Uint64(content))
	return nil
}

// dialAll dials all of the neighbour's machines at once, since one that stands still
// takes a connection and says nothing. The first session counts.
func (p *peer) dialAll(ctx context.Context) (first *session, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	n := p.configured()
	addresses := n.addresses()
	sessions, errs := make([]*session, len(addresses)), make([]error, len(addresses))
	var dialing sync.WaitGroup
	for i, address := range addresses {
		dialing.Go(func() {
			if sessions[i], errs[i] = p.dial(ctx, n, address); errs[i] == nil {
				cancel()
			}
		})
	}
	dialing.Wait()
	for _, s := range sessions {
		if first == nil {
			first = s
		} else if s != nil {
			s.raw.Close()
		}
	}
	if first == nil {
		return nil, errors.Join(errs...)
	}
	return first, nil
}
