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
	"callboard/subscribe/protocol"
)

// RuleConditions are those of the five rules on each robot. The first holds for one scan in ten.
var RuleConditions = []string{
	"corridor(laser, 0.6) < 1", "laser.min < 0.2", "laser.front < 0.3", "laser.left < 0.1 || laser.right < 0.1", "max_over(laser.min, 1) < 0.2",
}

const (
	// Cycle is the number of steps in which each robot sends one matching scan.
	Cycle = 10

	stepTimeout = 30 * time.Second
)

// Config describes a load.
type Config struct {
	Robots int // at least Cycle, so that each step has a notification
	Beams  int
	Rules  bool   // each of RuleConditions limits each robot
	Dir    string // an existing directory for the broker's files
}

// Load is the robots, the broker and the subscriber.
type Load struct {
	fleet      fleet
	cancel     context.CancelFunc
	broker     *exec.Cmd
	url        string
	subscriber *benchtest.Subscriber
	arrivals   chan time.Time // of notifications, at the subscriber's socket
}

// Start runs callboard serve, and waits until it reads all robots.
func Start(ctx context.Context, program string, c Config) (*Load, error) {
	ctx, cancel := context.WithCancel(ctx)
	l := &Load{cancel: cancel, broker: exec.Command(program, "serve", "--log-level", "error"), arrivals: make(chan time.Time, c.Robots)}
	err := l.fleet.start(ctx, c, func() (net.Listener, error) { return net.Listen("tcp", "127.0.0.1:0") })
	if err == nil {
		err = l.startBroker(c)
	}
	if err == nil {
		err = l.subscribe(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, l.Stop())
	}
	return l, nil
}

// writeFile writes the configuration of a broker that reads the fleet.
func (c Config) writeFile(f *fleet) (path string, err error) {
	dir, err := os.MkdirTemp(c.Dir, "broker")
	if err != nil {
		return "", err
	}
	text := fmt.Appendf(nil, "[broker]\nid = 'bench'\nlisten = '127.0.0.1:0'\ndata = %q\n[beacon]\nannounce = false\n", filepath.Join(dir, "data"))
	for i, r := range f.robots {
		text = fmt.Appendf(text, "[[player]]\nrobot = 'r%d'\naddress = '%s'\n", i, r.listener.Addr())
	}
	if c.Rules {
		for i, when := range RuleConditions {
			text = fmt.Appendf(text, "[[rule]]\nname = 'rule-%d'\nwhen = %q\nlimit = { forward = 0.1 }\n", i, when)
		}
	}
	path = filepath.Join(dir, "callboard.toml")
	return path, os.WriteFile(path, text, 0o600)
}

func (l *Load) startBroker(c Config) error {
	path, err := c.writeFile(&l.fleet)
	if err != nil {
		return err
	}
	l.broker.Args = append(l.broker.Args, "--config", path)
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
	if err := benchtest.Up(ctx, l.url, len(l.fleet.robots)); err != nil {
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
	began := time.Now()
	matching, err := l.fleet.step()
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	last := began
	for received := range matching {
		select {
		case last = <-l.arrivals:
		case <-ctx.Done():
			return 0, fmt.Errorf("step %d: %d of %d notifications arrived: %w", l.fleet.steps.Load(), received, matching, ctx.Err())
		}
	}
	return last.Sub(began), nil
}

// ReadingsPerStep counts poses and scans. Intensities belong to their scan.
func (l *Load) ReadingsPerStep() int { return 2 * len(l.fleet.robots) }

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
	return errors.Join(err, l.fleet.servers.Wait())
}
