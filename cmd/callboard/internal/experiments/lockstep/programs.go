package lockstep

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"callboard/bridge/robots"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// PlayerConfig describes unmodified Player programs and their world. Matching and Limits
// of Config have no effect.
type PlayerConfig struct {
	Config
	Ports     []Port
	Beside    []server.Driver // on each port
	Layouts   iface.Version   // that the programs expect
	EachRobot bool            // start one copy of Command for each robot
	Port      int             // the first port; 0: free ones
}

// Programs are the running Player programs of a run. They are used as a Controller is.
//
// The world advances when each program waits for a PULL round. The commands of a step are
// held until then and applied in a fixed order, so their times of arrival do not matter.
type Programs struct {
	config    PlayerConfig
	motion    robots.Local
	listeners []net.Listener
	programs  []*program
	links     []*link // in the order in which their commands apply; closed ones stay until the step
	accepted  int
	current   *link // its message is being handled

	events  chan func() // from other goroutines
	closed  chan struct{}
	running sync.WaitGroup
	timer   *time.Timer

	steps    int
	over     bool
	stepped  time.Time // the wall time of the last step
	failure  error     // the first
	refusals refusals
	notes    notes
	uses     map[string]use // in this step, by model
}

// StartPrograms opens the ports and starts the processes. The caller must call Close.
func StartPrograms(config PlayerConfig) (*Programs, error) {
	config.Timeout = cmp.Or(config.Timeout, DefaultTimeout)
	if config.Output != nil {
		config.Output = lockedWriter{new(sync.Mutex), config.Output}
	}
	p := &Programs{config: config, events: make(chan func()), closed: make(chan struct{}), timer: time.NewTimer(0), uses: map[string]use{}}
	err := p.openPorts()
	if err == nil {
		err = p.start()
	}
	if err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

func (p *Programs) start() (err error) {
	var ports []string
	for _, l := range p.listeners {
		ports = append(ports, strconv.Itoa(portOf(l)))
	}
	for _, g := range p.programs {
		env := append(g.env, "CALLBOARD_PLAYER_PORTS="+strings.Join(ports, " "), "CALLBOARD_SEED="+strconv.FormatUint(p.config.Seed, 10))
		if g.process, err = startProcess(p.config.Command, p.config.Output, p.config.Env, env...); err != nil {
			return fmt.Errorf("starting %s: %w", g.name, err)
		}
		p.running.Go(func() {
			<-g.process.exited
			p.post(func() { p.exited(g) })
		})
		p.poll() // libplayerc waits only 2 s for the banner and 5 s for a reply, and many copies take longer to start
		p.flush(time.Now())
	}
	return nil
}

// poll handles some of the events that are there, without waiting.
func (p *Programs) poll() {
	for range 64 {
		select {
		case event := <-p.events:
			event()
		default:
			return
		}
	}
}

// post has the run's goroutine call event. It reports false if the run is over.
func (p *Programs) post(event func()) bool {
	select {
	case p.events <- event:
		return true
	case <-p.closed:
		return false
	}
}

// Arrive does nothing: the programs' devices publish by themselves.
func (p *Programs) Arrive(player.Reading) {}

// Changed does nothing, as Arrive.
func (p *Programs) Changed(*player.Device) {}

// Stepped ends the step that reached the simulated time now, in s. Await sends its readings.
func (p *Programs) Stepped(now float64, last bool) {
	p.motion.Advance(microseconds(now))
	p.refusals.advance(now, last)
	p.steps, p.over, p.stepped = p.steps+1, last, time.Now()
}

// flush sends what is due on all connections. It returns when a withheld reply is due at the latest.
func (p *Programs) flush(now time.Time) (next time.Time) {
	next = now.Add(graceTime)
	for _, l := range p.links {
		if l.flush(now); !l.withheld.IsZero() {
			next = earlier(next, l.withheld.Add(graceTime))
		}
	}
	return next
}

// Await serves the programs until all wait for data, and then applies their commands.
// The error is a *Failure or that of ctx.
func (p *Programs) Await(ctx context.Context) error {
	if p.config.Pace != nil && p.steps > 0 && !p.over {
		return p.serveUntilDue(ctx)
	}
	limit := time.Now().Add(p.config.Timeout)
	if p.over { // only to let the programs handle their last readings
		limit = time.Now().Add(min(p.config.Timeout, graceTime))
	}
	for _, l := range slices.Clone(p.links) {
		l.flush(p.stepped)
		p.poll() // with many programs, the first would otherwise wait too long for a reply
	}
	for p.poll(); p.failure == nil; {
		now := time.Now()
		late, wake := p.unready(now, limit)
		switch {
		case late == nil && p.catchUp() && now.Before(limit):
			continue
		case late == nil:
			return p.advance()
		case !now.Before(limit) && p.over:
			return nil
		case !now.Before(limit):
			return late.hung(p.config.Timeout, p.now())
		}
		p.timer.Reset(earlier(wake, p.flush(now)).Sub(now))
		select {
		case event := <-p.events:
			event()
			p.poll()
		case <-p.timer.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return cmp.Or(ctx.Err(), p.failure)
}

// unready returns the first program that holds up the world, and when to look again.
func (p *Programs) unready(now, limit time.Time) (*program, time.Time) {
	for _, g := range p.programs {
		if at, ok := p.readyAt(g); !ok {
			return g, limit
		} else if at.After(now) && now.Before(limit) {
			return g, earlier(at, limit)
		} else if at.After(now) {
			p.unrepeatable(g, "was not yet idle on all its connections when --timeout ended")
		}
	}
	return nil, now
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

// catchUp handles the messages that a program sent on its other connections before it began
// to wait on one. It reports whether there were any.
func (p *Programs) catchUp() (more bool) {
	for _, l := range p.links {
		if !l.closed && !l.session.Waiting() && l.program.pushed.IsZero() {
			l.socket.catchUp()
			more = l.receive() || more
		}
	}
	return more
}

// advance applies the commands of the step.
func (p *Programs) advance() error {
	if p.failure != nil || p.over {
		return p.failure
	}
	if p.accepted == 0 {
		g := p.programs[0]
		return &Failure{Message: g.name + " exited with status 0 without connecting; " + portHint, Stderr: g.process.stop()}
	}
	for _, g := range p.programs {
		p.learn(g)
	}
	clear(p.uses)
	for _, l := range p.links {
		l.apply(true)
	}
	clear(p.uses)
	p.links = slices.DeleteFunc(p.links, func(l *link) bool { return l.closed })
	return nil
}

func (p *Programs) now() float64 { return p.config.Stepper.Clock() }

// Close kills the programs' process groups and closes the ports.
func (p *Programs) Close() {
	close(p.closed)
	for _, g := range p.programs {
		if g.process != nil {
			g.process.stop()
		}
	}
	for _, l := range p.listeners {
		l.Close()
	}
	for _, l := range p.links {
		l.socket.Close()
	}
	p.timer.Stop()
	p.running.Wait()
}
