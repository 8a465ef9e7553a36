package pair

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"time"

	"callboard/bridge/extensions/standby"
	"callboard/bridge/extensions/standby/format"
	"callboard/internal/deadline"
)

// turns gives the rules their turns, each T/4, from a thread of its own: a process
// that is busy is no dead one.
func (p *Pair) turns(ctx context.Context) {
	p.threads.prepareThread()
	for due := time.Now(); ctx.Err() == nil; {
		if due = due.Add(p.cfg.Heartbeat / 4); time.Until(due) < 0 { // it stood still
			due = time.Now()
		}
		if verdict := p.untilVerdict(); verdict > 0 && verdict < time.Until(due) {
			due = time.Now().Add(verdict)
		}
		p.threads.sleep(time.Until(due))
		p.watch()
		if !p.drain() {
			continue // as a side that stands still
		}
		if p.cfg.Witness == nil && p.cfg.Reference == "" { // nobody tells whether the outer line lives: it is taken for well
			p.input(&standby.OuterLives{})
		}
		p.input(&standby.Tick{})
		p.turned()
	}
}

// turned notes that this side has had a turn whose beats went out.
func (p *Pair) turned() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.saving {
		p.turn.Store(int64(p.now()))
	}
}

// signers is how many threads give signs, each on another processor: the host of a virtual
// machine takes one away at times, with the threads that are there.
const signers = 2

// roomForThreads gives the threads of turns and signs places of their own in Go's scheduler. A
// thread keeps its place while it sleeps, and other work would wait until that is taken from it.
var roomForThreads = sync.OnceFunc(func() { runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + 1 + signers) })

// signs says that this side lives while its turns or beats wait for the disk or a processor, by
// asking. It has a thread of its own, too, on the nth processor, and takes no lock that is held
// there. A disk that takes as long as a broker that hangs is no life (H7).
func (p *Pair) signs(ctx context.Context, n int) {
	p.threads.prepareThread()
	p.threads.pin(n)
	ask := encoded(&standby.Ask{Life: p.life})
	for half := p.cfg.Heartbeat / 2; ctx.Err() == nil; p.threads.sleep(half) {
		late := time.Duration(int64(p.now())-p.turn.Load()) * time.Microsecond
		if late < half || late > max(time.Second, p.patience()) {
			continue
		}
		for i := range p.lines {
			if l := p.lines[i].Load(); l != nil {
				l.send(kindMessage, ask)
			}
		}
	}
}

// untilVerdict is how long it is until the other side is gone, unless it is heard.
func (p *Pair) untilVerdict() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Duration(p.m.Verdict()-p.now()) * time.Microsecond
}

// watch has an active whose broker hangs stand still as a whole, so that its standby takes
// over (H7). The rules get no turn and no message until the broker goes on.
func (p *Pair) watch() {
	p.mu.Lock()
	defer p.mu.Unlock()
	hung := p.begun != nil && p.m.Stands == standby.Both && p.cfg.Role.Hangs()
	if hung && !p.hung {
		p.log.Error("this side's broker hangs, so the other side should take over; if this persists, restart this side")
	}
	p.hung = hung
}

// maxDrain is how often a turn looks whether all that waits in the sockets is read.
const maxDrain = 20

// drain waits until what has arrived is handed in: it comes before any verdict (H3). It
// reports whether the rules may have their turn. They may not while a line would seem silent
// only because its reader does not get to run.
func (p *Pair) drain() bool {
	var waits [len(p.lines)]bool
	for range maxDrain {
		for i := range p.lines {
			l := p.lines[i].Load()
			waits[i] = l != nil && unread(deadline.Unwrap(l.conn)) > 0
		}
		if !slices.Contains(waits[:], true) {
			return true
		}
		time.Sleep(p.cfg.Heartbeat / 100)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range waits {
		silent := time.Duration(p.now()-p.m.Heard(standby.Line(i))) * time.Microsecond
		if waits[i] && silent > p.cfg.Heartbeat*3/2 && (p.m.Stands == standby.Both || p.m.Stands == standby.In) {
			return false
		}
	}
	return true
}

// callOn keeps a connection with the witness.
func (p *Pair) callOn(ctx context.Context) {
	told := ""
	for wait := time.Duration(0); deadline.Pause(ctx, wait); wait = min(max(2*wait, p.cfg.Heartbeat), leastWait) {
		m, err := p.call(ctx)
		if err == nil {
			told, wait = "", 0
			p.log.Info("the witness answers")
			err = p.ask(ctx, m)
		}
		if ctx.Err() == nil && err.Error() != told {
			told = err.Error()
			p.log.Warn("no answer from the witness", "error", err)
		}
	}
}

func (p *Pair) call(ctx context.Context) (Messages, error) {
	ctx, cancel := context.WithTimeout(ctx, max(p.patience(), time.Second))
	defer cancel()
	return p.cfg.Witness(ctx)
}

// ask carries messages both ways until the connection ends.
func (p *Pair) ask(ctx context.Context, m Messages) error {
	defer context.AfterFunc(ctx, func() { m.Close() })()
	p.witness.begin()
	written := make(chan struct{})
	go func() {
		defer close(written)
		for all := p.witness.take(); all != nil; all = p.witness.take() {
			for _, b := range all {
				if m.Write(b) != nil {
					m.Close() // and so the reader hears of it
					return
				}
			}
		}
	}()
	defer func() { <-written }()
	defer p.witness.end()
	defer m.Close()
	defer p.knows(false)
	// Over a line that was cut and is mended, a new connection is sooner than TCP's next try.
	patience := max(p.patience(), time.Second)
	silence := time.AfterFunc(patience, func() { m.Close() })
	defer silence.Stop()
	for {
		b, err := m.Read()
		if err != nil {
			return err
		}
		answer, err := format.Parse(b)
		if err != nil {
			return err
		}
		silence.Reset(patience)
		if lease, is := answer.(*standby.Lease); is {
			p.knows(lease.Newest != 0)
		}
		p.input(&standby.FromWitness{Message: answer})
	}
}

// knows notes whether the witness would vote.
func (p *Pair) knows(known bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.known = known
}
