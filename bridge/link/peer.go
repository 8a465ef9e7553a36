package link

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/overlay/api"
	"callboard/internal/connlimit"
	"callboard/internal/deadline"
	"callboard/internal/unsent"
)

// peer is what is known of one neighbour. Its goroutine dials or waits to be
// dialed, and sees one session after the other through.
type peer struct {
	id      api.BrokerID
	links   *Links
	log     *slog.Logger
	offered chan *session           // handshake done, from those who accept
	before  <-chan struct{}         // closed once an earlier link with the neighbour has ended; nil: there was none
	stop    context.CancelCauseFunc // nil until it runs; under links.mu
	ended   chan struct{}
	knocked chan struct{} // holds one
	tried   chan struct{} // closed by noteTry, at the first session or failed dial
	noteTry func()

	mu        sync.Mutex
	neighbour Neighbour // as it is configured now
	current   *session
	problem   string // why there is no session, the last that was told

	term           atomic.Uint64 // that the neighbour has announced last; 0: it is no pair
	sent, received traffic
	dropped        atomic.Uint64 // messages of sessions that had ended, or for which there was no room
}

func newPeer(l *Links, n Neighbour, before <-chan struct{}) *peer {
	tried := make(chan struct{})
	return &peer{
		knocked: make(chan struct{}, 1), tried: tried, noteTry: sync.OnceFunc(func() { close(tried) }),
		id: n.ID, links: l, log: l.cfg.Logger.With("link", string(n.ID)), neighbour: n,
		offered: make(chan *session), before: before, ended: make(chan struct{}),
	}
}

func (p *peer) set(n Neighbour) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.neighbour = n
}

func (p *peer) configured() Neighbour {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.neighbour
}

// dials reports whether this side is the one that dials.
func (p *peer) dials() bool { return p.links.cfg.Self < p.id }

func (p *peer) run(ctx context.Context) {
	if p.dials() {
		p.dialOn(ctx)
		return
	}
	for {
		select {
		case <-ctx.Done():
			return
		case s := <-p.offered:
			for s != nil && ctx.Err() == nil {
				s = p.carry(ctx, s)
			}
			if s != nil {
				s.dismiss(whyEnded(ctx))
			}
		}
	}
}

// whyEnded returns what the neighbour is told once its peer's context has ended.
func whyEnded(ctx context.Context) error {
	if errors.Is(context.Cause(ctx), errGivenUp) {
		return errGivenUp
	}
	return errStopping
}

// dismiss ends a session that has not begun, and tells the neighbour why. The
// handler never hears of it.
func (s *session) dismiss(why error) {
	s.end(why)
	s.close()
}

// dialOn dials, again and again.
func (p *peer) dialOn(ctx context.Context) {
	cfg := &p.links.cfg
	wait := cfg.DialMin
	for {
		s, err := p.dialAll(ctx)
		if ctx.Err() != nil {
			if s != nil {
				s.dismiss(whyEnded(ctx))
			}
			return
		}
		if err != nil {
			p.logProblem(err)
			p.noteTry()
		} else {
			p.carry(ctx, s)
			if time.Since(s.since) > s.conn.deadline { // it was a real one
				wait = cfg.DialMin
			}
		}
		timer := time.NewTimer(wait/2 + time.Duration(cfg.Jitter()*float64(wait/2)))
		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case <-timer.C:
		case <-p.knocked:
			timer.Stop()
		}
		wait = min(2*wait, cfg.DialMax)
	}
}

// logProblem logs why there is no session, once.
func (p *peer) logProblem(err error) {
	p.mu.Lock()
	known := p.problem == describeProblem(err)
	p.problem = describeProblem(err)
	p.mu.Unlock()
	if !known {
		level := slog.LevelWarn
		if p.links.cfg.Moving {
			level = slog.LevelInfo
		}
		p.log.Log(context.Background(), level, "no link", "address", p.configured().Address, "error", err)
	}
}

// noteRefusal shows in the status why a neighbour that dials this broker has no session.
func (p *peer) noteRefusal(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current == nil {
		p.problem = err.Error()
	}
}

func (p *peer) dial(ctx context.Context, n Neighbour, address string) (*session, error) {
	ctx, cancel := context.WithTimeout(ctx, p.links.cfg.Handshake)
	defer cancel()
	raw, err := p.links.cfg.Transport.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	raw = deadline.New(unsent.Limit(raw))
	defer context.AfterFunc(ctx, func() { raw.SetDeadline(time.Unix(1, 0)) })()
	attempt := p.links.attempts.Add(1)
	o, err := p.links.open(ctx, raw, true)
	if err == nil {
		var h hello
		if h, err = o.greet(p.links, n, attempt, p.term.Load()); err == nil {
			return newSession(p, n, o, h, attempt), nil
		}
	}
	raw.Close()
	return nil, err
}

// carry sees a session through. It returns the one that takes its place, if
// that is why it ended.
func (p *peer) carry(ctx context.Context, s *session) (next *session) {
	s.number = p.links.sessions.Add(1)
	p.mu.Lock()
	p.current, p.problem = s, s.problem
	p.mu.Unlock()
	log := p.log.With("session", s.number)
	log.Info("link up", "remote", s.raw.RemoteAddr().String(), "compressed", s.compress)
	if s.problem != "" {
		log.Error("brokers disagree about the registry", "error", s.problem)
	}
	handler := p.links.cfg.Handler
	if s.segment != nil {
		s.segment.up(s) // before anything can be sent
	}
	p.announce()
	if served := p.links.cfg.Served; served != nil {
		served(p.id, s.served)
	}
	if names := p.links.cfg.Names; names != nil {
		names(p.id, s.registry)
	}
	handler.Up(p.id, s.number)
	p.noteTry()
	s.run(func() error {
		select {
		case <-s.ended:
			return nil
		case <-ctx.Done():
			return whyEnded(ctx)
		case next = <-p.offered:
			return errReplaced
		}
	})
	if s.segment != nil {
		s.segment.down(s)
		if errors.Is(s.why(), errGivenUp) {
			s.segment.renew()
		}
	}
	p.mu.Lock()
	p.current = nil
	p.problem = describeProblem(s.why())
	p.mu.Unlock()
	for _, o := range s.take(nil) {
		p.dropped.Add(uint64(len(o.messages) + o.count))
	}
	log.Info("link down", "reason", s.why())
	handler.Down(p.id, s.number)
	return next
}

// send hands a frame to a session: to its writer, or to the segment that its
// neighbour is on, which is returned.
func (p *peer) send(session uint64, o outgoing) *segment {
	p.mu.Lock()
	s := p.current
	p.mu.Unlock()
	switch {
	case s != nil && s.number == session && s.segment != nil && s.reserve(o.weight):
		s.segment.queue = append(s.segment.queue, queued{s, p.links.steps, o})
		return s.segment
	case s == nil || s.number != session || s.segment != nil || !s.enqueue(o):
		p.dropped.Add(uint64(len(o.messages)))
	}
	return nil
}

// stale refuses a connection that is older than the one in use: it took its
// time on the way, or is of a pair's side whose term is over.
func (p *peer) stale(h hello) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch term := p.term.Load(); {
	case p.current == nil: // a pair that was set up anew counts from the beginning
	case h.Term != 0 && h.Term < term:
		return refuse("this side of broker %q is in term %d; the one that is linked is in term %d", p.id, h.Term, term)
	case h.Term <= term && h.Attempt <= p.current.attempt:
		return refuse("this connection of broker %q is older than the one in use", p.id)
	}
	return nil
}

// maxOpening is how many connections may be in their handshake at once: the oldest
// gives way to a new one, so that silent ones keep no neighbour out.
const maxOpening = 64

// accept takes connections until ctx ends.
func (l *Links) accept(ctx context.Context) error {
	limited := l.limit.Listen(l.cfg.Listener)
	for {
		raw, err := limited.Accept()
		if ctx.Err() != nil {
			if err == nil {
				raw.Close()
			}
			return nil
		}
		if errors.Is(err, net.ErrClosed) {
			return fmt.Errorf("listen on %v: %w", l.cfg.Listener.Addr(), err)
		}
		if err != nil { // no descriptors, say: they may come back
			l.cfg.Logger.Warn("cannot accept a link", "error", err)
			select {
			case <-ctx.Done():
				return nil
			case <-time.After(l.cfg.DialMin):
			}
			continue
		}
		l.wg.Go(func() { l.admit(ctx, raw.(*connlimit.Conn)) })
	}
}

// admit does the handshake with who has connected and hands the session to the
// peer's goroutine.
func (l *Links) admit(ctx context.Context, place *connlimit.Conn) {
	raw := deadline.New(unsent.Limit(place))
	defer context.AfterFunc(ctx, func() { raw.SetDeadline(time.Unix(1, 0)) })()
	o, err := l.open(ctx, raw, false)
	if err == nil {
		var p *peer
		var h hello
		if p, h, err = o.welcome(l); err == nil {
			place.Keep() // there is room for all neighbours
			if h.Side != "" {
				l.vote(ctx, o, h)
				raw.Close()
				return
			}
			s := newSession(p, p.configured(), o, h, h.Attempt)
			select {
			case p.offered <- s:
			case <-p.ended:
				s.dismiss(errGivenUp)
			case <-ctx.Done():
				raw.Close()
			}
			return
		}
	}
	raw.Close()
	if ctx.Err() == nil && !errors.Is(err, errKnocked) {
		told := l.log.Warn
		if r := new(refusal); l.cfg.Moving && !isOtherVersion(err) && (errors.As(err, &r) || errors.Is(err, io.EOF)) { // a move has cut it short
			told = l.log.Info
		}
		told("link refused", "remote", raw.RemoteAddr().String(), "error", err)
	}
}
