package lockstep

import (
	"cmp"
	"fmt"
	"regexp"
	"time"
)

// A connection shows when it waits for data, but not whether the program's other connections
// have readers of their own. These spans of real time decide that.
const (
	// settleTime is the silence after which new connections are taken to be set up.
	settleTime = 500 * time.Millisecond
	// portTime is the silence after which a program is taken to leave its other ports unused.
	portTime = 100 * time.Millisecond
	// graceTime is how long a reader that has gone is waited for. It is also the longest that
	// a reply is withheld, and must stay below libplayerc's request timeout of 5 s.
	graceTime = 2 * time.Second
)

const (
	portHint = "it must connect to the port in CALLBOARD_PLAYER_PORT; if its port is fixed, use --player-port"
	readHint = "the world advances only while every program waits for data, as in playerc_client_read"
)

// backgroundJob matches a shell command line that starts a process in the background.
var backgroundJob = regexp.MustCompile(`[^&<>|]&[^&>]`)

// program is a shell command, and the connections to its ports.
type program struct {
	index   int
	name    string
	env     []string
	ports   int
	process *process
	links   []*link // open ones

	readers   int       // connections that waited together at the last step
	unsettled bool      // it has connected since the last step
	heard     time.Time // its last connection, message or disconnection
	pushed    time.Time // since when it has had a device open in PUSH mode

	responses responseTimes

	connected, opened, commanded bool // ever
	absent                       bool // the world has advanced while it had no connection
	exited                       bool
}

// count returns how many connections wait for data, and whether one receives it unasked.
func (g *program) count() (waiting int, pushed bool) {
	for _, l := range g.links {
		if l.session.Waiting() {
			waiting++
		}
		pushed = pushed || l.session.Pushed() && l.session.Opened()
	}
	return waiting, pushed
}

// readyAt returns the wall time from which a program lets the world advance if it sends
// nothing more. It reports false if the program must send something first.
func (p *Programs) readyAt(g *program) (at time.Time, ok bool) {
	waiting, pushed := g.count()
	if !pushed {
		g.pushed = time.Time{}
	} else if g.pushed.IsZero() {
		g.pushed = g.heard
	}
	switch {
	case g.exited, g.absent:
		return at, true
	case p.config.Pace != nil && p.steps == 0 && (g.commanded || pushed): // it may sleep before it reads
		return at, true
	case pushed && g.unsettled: // it may still switch to PULL
		return g.pushed.Add(settleTime), true
	case pushed && !p.over:
		return p.stepped.Add(p.config.Interval), true
	case pushed:
		return at, true
	case g.connected && len(g.links) == 0:
		return g.heard.Add(graceTime), true
	case waiting == 0:
		return at, false
	case g.unsettled && waiting < len(g.links), p.steps == 0 && backgroundJob.MatchString(p.config.Command):
		return g.heard.Add(settleTime), true
	case p.steps == 0 && len(g.links) < g.ports:
		return g.heard.Add(portTime), true
	case waiting < min(g.readers, len(g.links)):
		return g.heard.Add(graceTime), true
	}
	return at, true
}

// learn notes how a program waits as the world advances, and reports what may not repeat.
func (p *Programs) learn(g *program) {
	worldWaited := p.config.Pace == nil && p.steps > 0 && g.pushed.IsZero()
	if worldWaited && g.heard.After(p.stepped) {
		g.responses.add(g.heard.Sub(p.stepped), p.config.Interval)
	}
	switch waiting, pushed := g.count(); {
	case g.exited, g.absent:
	case pushed:
		p.unrepeatable(g, "uses push mode, so the world ran in real time; use pull mode")
	case len(g.links) == 0:
		g.absent = true
		p.note(g, "disconnected", fmt.Sprintf("%s disconnected at %.13g s; the run continued without it", g.name, p.now()))
	case g.readers > 0 && waiting > g.readers:
		p.unrepeatable(g, "began to read in another thread or process")
		g.readers = waiting
	case waiting < min(g.readers, len(g.links)):
		p.unrepeatable(g, fmt.Sprintf("has a thread or process that did not read for %v, so the world advanced without it", graceTime))
		fallthrough
	default:
		g.readers = waiting
	}
	if !promptAcks && len(g.links) > 1 {
		p.unrepeatable(g, "has several connections, whose order is certain only on Linux")
	}
	g.unsettled = false
}

// exited handles the end of a program's process. Status 0 lets the run continue.
func (p *Programs) exited(g *program) {
	g.exited = true
	state := g.process.cmd.ProcessState
	message := g.name + " " + ending(state)
	switch {
	case !g.connected:
		message += " without connecting; " + portHint
	case p.over:
		message += " after the last step"
	default:
		message += fmt.Sprintf(" at %.13g s", p.now())
	}
	switch {
	case !state.Success():
		p.failure = cmp.Or(p.failure, error(&Failure{Message: message, Stderr: g.process.stop()}))
	case !g.connected:
		p.note(g, "unconnected", message)
	case !p.over:
		p.note(g, "exited", message+"; the run continued without it")
	}
}

func (g *program) hung(limit time.Duration, now float64) error {
	var message string
	switch {
	case !g.connected:
		message = fmt.Sprintf("%s did not connect within %v; %s", g.name, limit, portHint)
	case !g.opened:
		message = fmt.Sprintf("%s connected but opened no device within %v; %s", g.name, limit, readHint)
	default:
		message = fmt.Sprintf("%s hung at %.13g s: it did not wait for data for %v; %s", g.name, now, limit, readHint)
	}
	return &Failure{Timeout: true, Message: message, Stderr: g.process.stop()}
}
