package lockstep

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"time"

	"callboard/player"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

const (
	// maxHeld bounds the commands that one connection holds for a step. More are applied early.
	maxHeld = 1024
	// maxWithheld is the most programs for which replies are withheld. libplayerc wakes every
	// 10 ms while it waits for a reply, and hundreds of copies would use up the CPUs.
	maxWithheld = 64
	// sleepTime is the pause after a command from which a program is taken to have slept.
	sleepTime = 900 * time.Millisecond
)

// link is a connection of a Player program.
type link struct {
	*Programs
	program *program
	port    *port
	id      string // as the motion owner's sender
	socket  socket
	session *server.Session
	in, out []byte
	closed  bool

	held      []held
	commanded time.Time // when the last held command arrived
	withheld  time.Time // since when the reply to its request for data is withheld; zero: it is not
	asked     bool      // it waited for data after its last message
}

// held is a command, or the end of a motion, that waits for the step.
type held struct {
	model string // that it commands; empty for the end of a motion
	apply func()
}

// accept takes the connections of a listener until it is closed.
func (p *Programs) accept(listener net.Listener, port *port, g *program) {
	for {
		c, err := listener.Accept()
		if err != nil {
			p.post(func() { p.failure = cmp.Or(p.failure, fmt.Errorf("accepting a Player connection: %w", err)) })
			return
		}
		if !p.post(func() { p.connect(c.(*net.TCPConn), port, g) }) {
			c.Close()
		}
	}
}

func (p *Programs) connect(c *net.TCPConn, port *port, g *program) {
	if p.steps > 0 && (len(g.links) > 0 || g.absent || g.exited) {
		p.unrepeatable(g, "connected after the world had started")
	}
	p.accepted++
	l := &link{Programs: p, program: g, port: port, id: strconv.Itoa(p.accepted), socket: socket{TCPConn: c}, session: port.server.NewSession()}
	g.links, g.connected, g.unsettled, g.absent, g.heard = append(g.links, l), true, true, false, time.Now()
	p.links = append(p.links, l)
	slices.SortStableFunc(p.links, func(a, b *link) int { return cmp.Or(a.program.index-b.program.index, a.port.number-b.port.number) })
	l.write(port.server.Banner())
	p.running.Go(func() {
		receive := func() { l.receive() }
		for l.socket.await() && p.post(receive) {
		}
		p.post(receive)
	})
}

// receive handles the messages that have been read. It reports whether there was any news.
func (l *link) receive() bool {
	if l.closed {
		return false
	}
	before, ended := len(l.in), false
	if l.in, ended = l.socket.take(l.in); len(l.in) == before && !ended {
		return false
	}
	now := time.Now()
	slept := len(l.held) > 0 && !l.commanded.IsZero() && now.Sub(l.commanded) >= sleepTime
	if slept && l.config.Pace == nil {
		l.note(l.program, "slept", fmt.Sprintf("%s paused after a command at %.13g s; no simulated time passes while a program sleeps, unless you use --realtime", l.program.name, l.now()))
	}
	l.program.heard, l.current = now, l
	rest := l.in
	for len(rest) >= player.HeaderSize {
		h, err := player.ParseHeader(rest)
		if err != nil {
			l.refusals.add(protocol.BadMessage, err.Error()+"; the connection was closed")
			rest, ended = nil, true
			break
		}
		size := player.HeaderSize + int(h.Size)
		if len(rest) < size {
			break
		}
		l.handle(player.Message{Header: h, Body: rest[player.HeaderSize:size]}, now)
		rest = rest[size:]
	}
	if len(rest) < len(l.in) {
		l.in = append(l.in[:0], rest...)
	}
	if ended {
		l.end()
	} else if !l.asked {
		l.socket.acknowledge()
	}
	return true
}

func (l *link) handle(m player.Message, now time.Time) {
	early := l.session.Waiting()
	if early {
		l.unrepeatable(l.program, "sent a message while it waited for data")
	}
	if m.Type == player.Command {
		l.program.commanded, l.commanded = true, now
	}
	m.Host, m.Robot = 0, 0 // errors must not depend on a free port
	if err := l.session.Receive(m); err != nil {
		l.refusals.add(protocol.BadMessage, err.Error())
		if m.Type == player.Command {
			l.port.Left(m.Addr, server.Client{}) // the program cannot know that its old motion continues
		}
	}
	l.program.opened = l.program.opened || l.session.Opened()
	mayWithhold := l.config.Pace == nil && len(l.programs) <= maxWithheld
	if l.withheld, l.asked = (time.Time{}), l.session.Waiting(); l.asked && !early && mayWithhold {
		l.withheld = now
	}
	l.flush(now)
}

// flush sends what is due. The reply to a request for data is withheld until there is data,
// so that a program that only peeks at its socket waits for the step too.
func (l *link) flush(now time.Time) {
	if l.closed || !l.withheld.IsZero() && now.Sub(l.withheld) < graceTime && l.session.Waiting() {
		return
	}
	l.withheld = time.Time{}
	if l.out = l.session.AppendDue(l.out[:0]); len(l.out) > 0 {
		l.write(l.out)
	}
}

// write reports only a program that does not read. The reader finds any other end of the connection.
func (l *link) write(b []byte) {
	err := l.socket.SetWriteDeadline(time.Now().Add(l.config.Timeout))
	if err == nil {
		_, err = l.socket.Write(b)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) && l.failure == nil {
		message := fmt.Sprintf("%s hung at %.13g s: it did not read its data for %v", l.program.name, l.now(), l.config.Timeout)
		l.failure = &Failure{Timeout: true, Message: message, Stderr: l.program.process.stop()}
	}
}

// end closes the connection. Its motions end with the step.
func (l *link) end() {
	if len(l.in) > 0 {
		l.refusals.add(protocol.BadMessage, "the connection ended in the middle of a message")
	}
	l.session.Close()
	l.socket.Close()
	l.closed, l.withheld = true, time.Time{}
	l.program.links = slices.DeleteFunc(l.program.links, func(other *link) bool { return other == l })
}

func (l *link) hold(model string, apply func()) {
	if len(l.held) >= maxHeld {
		l.apply(false)
	}
	l.held = append(l.held, held{model, apply})
}

// apply carries out the held commands. At a step, the order of different programs is fixed.
func (l *link) apply(atStep bool) {
	for _, h := range l.held {
		if h.model != "" && (!atStep || l.program.readers > 1) {
			l.used(l, h.model, true)
		}
		h.apply()
	}
	l.held, l.commanded = l.held[:0], time.Time{}
}
