// Package stageload drives a broker process as Stage does: in each step, all robots send a pose,
// ranges and intensities at one instant, over TCP. One subscriber is notified of a tenth of
// the scans. The broker may be any build since release 0.5.
package stageload

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"callboard/bridge/benchtest"
	"callboard/player/server"
	"callboard/subscribe/protocol"

	"golang.org/x/sync/errgroup"
)

// RuleConditions are those of the five rules on each robot. The first holds for one scan in ten.
var RuleConditions = []string{
	"corridor(laser, 0.6) < 1", "laser.min < 0.2", "laser.front < 0.3", "laser.left < 0.1 || laser.right < 0.1", "max_over(laser.min, 1) < 0.2",
}

const (
	// Cycle is the number of steps in which each robot sends one matching scan.
	Cycle = 10

	stepLength  = 0.1 // simulated seconds
	stepTimeout = 30 * time.Second
)

// Config describes a load.
type Config struct {
	Robots      int // at least Cycle, so that each step has a notification
	Beams       int
	Rules       bool          // each of RuleConditions limits each robot
	RuleTimeout time.Duration // 0: the broker's default
	Dir         string        // an existing directory for the broker's files
}

// Load is the robots, the broker and the subscriber.
type Load struct {
	robots     []*robot
	servers    errgroup.Group
	cancel     context.CancelFunc
	broker     *exec.Cmd
	url        string
	subscriber *benchtest.Subscriber
	arrivals   chan time.Time // of notifications, at the subscriber's socket
	steps      int
}

// Start appends the arguments of serve to broker, starts it, and waits until it reads all robots.
func Start(ctx context.Context, broker *exec.Cmd, c Config) (*Load, error) {
	ctx, cancel := context.WithCancel(ctx)
	l := &Load{cancel: cancel, broker: broker, arrivals: make(chan time.Time, c.Robots)}
	players, err := l.startRobots(ctx, c)
	if err == nil {
		err = l.startBroker(c, players)
	}
	if err == nil {
		err = l.subscribe(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, l.Stop())
	}
	return l, nil
}

// startRobots returns the flags that name the robots to a broker.
func (l *Load) startRobots(ctx context.Context, c Config) (flags []string, err error) {
	scans := newScans(c.Beams)
	for i := range c.Robots {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		r := &robot{scans: scans, y: 2 * float64(i)}
		s, err := server.New(server.Config{Listener: listener, Drivers: []server.Driver{r}})
		if err != nil {
			return nil, errors.Join(err, listener.Close())
		}
		l.servers.Go(func() error { return s.Run(ctx) })
		l.robots = append(l.robots, r)
		flags = append(flags, "--player", fmt.Sprintf("r%d=%s", i, s.Addr()))
	}
	return flags, nil
}

// rulesFile returns the broker's configuration.
func (c Config) rulesFile() (text []byte) {
	if !c.Rules {
		return nil
	}
	for i, when := range RuleConditions {
		text = fmt.Appendf(text, "[[rule]]\nname = \"rule-%d\"\nwhen = %q\nlimit = { forward = 0.1 }\n", i, when)
		if c.RuleTimeout > 0 {
			text = fmt.Appendf(text, "timeout = %g\n", c.RuleTimeout.Seconds())
		}
	}
	return text
}

func (l *Load) startBroker(c Config, players []string) error {
	dir, err := os.MkdirTemp(c.Dir, "broker")
	if err != nil {
		return err
	}
	rules := filepath.Join(dir, "rules.toml")
	if err := os.WriteFile(rules, c.rulesFile(), 0o600); err != nil {
		return err
	}
	l.broker.Args = append(l.broker.Args, "serve", "--id", "bench", "--listen", "127.0.0.1:0",
		"--data", filepath.Join(dir, "data"), "--config", rules, "--log-level", "error")
	l.broker.Args = append(l.broker.Args, players...)
	l.broker.Stderr = os.Stderr
	out, err := l.broker.StdoutPipe()
	if err != nil {
		return err
	}
	if err := l.broker.Start(); err != nil {
		return err
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		return fmt.Errorf("the broker printed no address: %w", err)
	}
	l.url = strings.TrimSpace(line)
	return nil
}

func (l *Load) subscribe(ctx context.Context) (err error) {
	err = benchtest.Until(ctx, "the broker has opened all devices", func() (bool, error) {
		for _, r := range l.robots {
			if !r.publisher.Opened(base) || !r.publisher.Opened(ranger) {
				return false, nil
			}
		}
		return true, nil
	})
	if err != nil {
		return err
	}
	if err := benchtest.Up(ctx, l.url, len(l.robots)); err != nil {
		return err
	}
	var conn net.Conn
	dial := func(ctx context.Context, network, address string) (_ net.Conn, err error) {
		conn, err = benchtest.DialStamped(ctx, network, address)
		return conn, err
	}
	l.subscriber, err = benchtest.Attach(ctx, l.url, "", dial, func([]byte) {
		select {
		case l.arrivals <- benchtest.Arrived(conn, time.Now()):
		case <-ctx.Done():
		}
	})
	if err != nil {
		return err
	}
	return l.subscriber.Subscribe(ctx, protocol.Subscription{ID: "near", Condition: benchtest.Near})
}

// Step sends one step, and returns the time from its first write to its last notification.
func (l *Load) Step(ctx context.Context) (time.Duration, error) {
	l.steps++
	matching := 0
	for i, r := range l.robots {
		isNear := (i+l.steps)%Cycle == 0
		if isNear {
			matching++
		}
		server.BeginBatch(r.publisher)
		r.publish(float64(l.steps)*stepLength, isNear)
	}
	began := time.Now()
	for _, r := range l.robots {
		server.EndBatch(r.publisher)
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	last := began
	for received := range matching {
		select {
		case last = <-l.arrivals:
		case <-ctx.Done():
			return 0, fmt.Errorf("step %d: %d of %d notifications arrived: %w", l.steps, received, matching, ctx.Err())
		}
	}
	return last.Sub(began), nil
}

// ReadingsPerStep counts poses and scans. Intensities belong to their scan.
func (l *Load) ReadingsPerStep() int { return 2 * len(l.robots) }

// PID identifies the broker's process.
func (l *Load) PID() int { return l.broker.Process.Pid }

// Stop kills the broker, and stops the robots and the subscriber.
func (l *Load) Stop() (err error) {
	l.cancel()
	if l.subscriber != nil {
		err = l.subscriber.Close()
	}
	if l.broker.Process != nil {
		err = errors.Join(err, l.broker.Process.Kill())
		_ = l.broker.Wait() // reports the kill
	}
	return errors.Join(err, l.servers.Wait())
}
