// Package roslive reads and drives ROS robots through their foxglove_bridge. A Source presents
// each robot as a Player server on an in-process pipe. See DESIGN.md.
package roslive

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"callboard/bridge/extensions/ros/toplayer"
	"callboard/bridge/robots/rosrobot"
	"callboard/internal/deadline"
	"callboard/internal/rosdef"
)

const (
	firstRetry = 250 * time.Millisecond
	lastRetry  = 2 * time.Second

	// placeholder names the robot of a bridge that has never answered, so that the cause is listed.
	placeholder = "robot"
	maxRobots   = 1024
)

// PoseSetting is what a robot's settings say about its pose.
type PoseSetting = toplayer.PoseSetting

// Config describes a bridge.
type Config struct {
	Address string // ws:// or wss://
	Robot   string // the name of its only robot; default: its robots are named as in a bag
	// Namespace selects the robot that Robot names, such as "/r1". Default: the robot of that
	// name, or else the only one.
	Namespace string
	// Settle is how long no topic must have appeared before a connection has robots, up to 10 s. Default: 0.
	Settle time.Duration
	// Known are the robots that an earlier Source has found at the address.
	Known []string
	// TLS is called for each connection. Default: the system's certificates are trusted.
	TLS   func() (*tls.Config, error)
	Poses map[string]PoseSetting // by robot
	Types *rosdef.Library        // for types that the bridge does not define; default: the built-in ones
	Drive DriveConfig            // of each robot; default: read-only
	// Bases replace Drive.Base, by robot.
	Bases map[string]string
	// SensorsOnly leaves out the devices of topic().
	SensorsOnly bool
	// Changed is called when Names may have changed. It must not block. Default: nothing.
	Changed func()
	Logger  *slog.Logger // default: discard
	// Dial connects to HOST:PORT. Default: TCP.
	Dial func(ctx context.Context, address string) (net.Conn, error)
}

// Source keeps a connection to one bridge. Its methods are safe for concurrent use.
type Source struct {
	config Config
	log    *slog.Logger

	// arranging guards the link, and precedes mu. Both are held to change identities.
	arranging sync.Mutex
	link      *link           // nil: there is no connection
	others    map[string]bool // the namespaces of robots that were seen beside Config.Robot

	sharedTopics map[string][]string   // by robot; see ShareTopics
	stampUsers   map[topicKey][]string // toplayer.LiveTopic.StampUsers of earlier connections

	mu         sync.Mutex
	failure    error                        // why there is no connection, or why it has no robot
	ports      map[string]*port             // by robot; nil: there is no connection, or it has not settled
	identities map[string]toplayer.Identity // by robot; these robots stay while they are away
	simulated  bool
	names      []string
	drives     map[string]*Drive
	reports    map[string]rosrobot.Report
	problems   []recentProblem
	changed    chan struct{} // closed and replaced when ports or failure change
}

// New returns a Source that Run connects.
func New(config Config) *Source {
	if config.Dial == nil {
		config.Dial = dialTCP
	}
	if config.Logger == nil {
		config.Logger = slog.New(slog.DiscardHandler)
	}
	s := &Source{config: config, log: config.Logger.With("bridge", config.Address), changed: make(chan struct{})}
	s.identities = map[string]toplayer.Identity{}
	s.sharedTopics = map[string][]string{}
	s.stampUsers = map[topicKey][]string{}
	s.others = map[string]bool{}
	s.drives = map[string]*Drive{}
	s.names = config.Known
	return s
}

// Run connects, and reconnects after each failure, until ctx ends.
func (s *Source) Run(ctx context.Context) error {
	for pause := firstRetry; ; pause = min(2*pause, lastRetry) {
		began := time.Now()
		err := s.connect(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		s.setFailure(err)
		if time.Since(began) > dialTimeout+lastRetry {
			pause = firstRetry
		}
		deadline.Pause(ctx, pause)
	}
}

func (s *Source) connect(ctx context.Context) (err error) {
	var security *tls.Config
	if s.config.TLS != nil {
		if security, err = s.config.TLS(); err != nil {
			return err
		}
	}
	conn, err := dialWith(ctx, s.config.Dial, s.config.Address, security)
	if err != nil {
		return err
	}
	return newLink(s, conn).run(ctx)
}

func (s *Source) setFailure(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failure == nil || s.failure.Error() != err.Error() {
		s.log.Warn("cannot read a ROS bridge; retrying", "error", err)
	}
	s.failure = err
	s.ports = nil
	s.reports = nil
	if len(s.names) == 0 {
		s.names = []string{placeholder}
	}
	s.notify()
}

// setPorts takes the robots of the connection.
func (s *Source) setPorts(ports map[string]*port, reports map[string]rosrobot.Report, identities map[string]toplayer.Identity, simulated bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failure = nil
	s.ports = ports
	s.reports = reports
	s.identities = identities
	s.simulated = simulated
	s.listRobots()
	s.notify()
}

func (s *Source) notify() {
	close(s.changed)
	s.changed = make(chan struct{})
	if s.config.Changed != nil {
		s.config.Changed()
	}
}

// Names returns the robots in order, including those that are away.
func (s *Source) Names() []string {
	if s.config.Robot != "" {
		return []string{s.config.Robot}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.names
}

// Await waits for the outcome of the first attempt to connect, and returns the present failure.
func (s *Source) Await(ctx context.Context) error {
	_, err := s.awaitPorts(ctx)
	return err
}

func (s *Source) awaitPorts(ctx context.Context) (map[string]*port, error) {
	for {
		s.mu.Lock()
		ports := s.ports
		failure := s.failure
		changed := s.changed
		s.mu.Unlock()
		if ports != nil || failure != nil {
			return ports, failure
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, errors.New("the bridge has not answered yet")
		}
	}
}

// Dialer returns a function that connects to a robot's Player server, or says why the robot is away.
func (s *Source) Dialer(robot string) func(ctx context.Context, address string) (net.Conn, error) {
	return func(ctx context.Context, address string) (net.Conn, error) {
		ports, err := s.awaitPorts(ctx)
		if err != nil {
			return nil, err
		}
		if ports[robot] == nil {
			return nil, s.whyAway(robot)
		}
		return ports[robot].pipe.Dial(ctx, address)
	}
}

func (s *Source) whyAway(robot string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if id, known := s.identities[robot]; known {
		return errAway(robot, id.Namespace)
	}
	return fmt.Errorf("the bridge offers no topics of %s", robot)
}

// Drive returns a robot's Drive, which outlasts connections.
func (s *Source) Drive(robot string) *Drive {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.drives[robot] == nil {
		config := s.config.Drive
		config.Logger = s.log.With("robot", robot)
		config.Base = cmp.Or(s.config.Bases[robot], config.Base)
		s.drives[robot] = NewDrive(config)
	}
	return s.drives[robot]
}
