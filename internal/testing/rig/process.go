package rig

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"testing/synctest"
	"time"
)

var errKilled = errors.New("killed")

// Process is a simulated process: a function with a host, signals and a data directory.
// Only one goroutine at a time may kill processes.
type Process struct {
	*Host
	rig     *Rig
	data    string
	began   time.Time
	cancel  context.CancelFunc
	hangups chan os.Signal
	killed  chan snapshot // holds the data directory as it was at the kill
	ended   chan struct{}
	err     error // valid once ended is closed
}

// Spawn runs main as a simulated process until the test ends. data is the directory that
// it writes to, or "". The context of main ends with SIGTERM or SIGINT.
func (r *Rig) Spawn(data string, main func(context.Context, *Process) error) *Process {
	r.Helper()
	if !r.IsSimulated() {
		r.Fatal("Spawn needs simulated time")
	}
	r.awaitRestore(data)
	ctx, cancel := context.WithCancel(context.Background())
	p := &Process{
		Host:    r.NewHost(),
		rig:     r,
		data:    data,
		began:   time.Now(),
		cancel:  cancel,
		hangups: make(chan os.Signal, 1),
		killed:  make(chan snapshot, 1),
		ended:   make(chan struct{}),
	}
	go func() { p.exit(main(ctx, p)) }()
	r.Cleanup(func() {
		p.Cable.Crash()
		cancel()
		<-p.ended
	})
	return p
}

// awaitRestore waits until a killed process has left its data directory.
func (r *Rig) awaitRestore(data string) {
	if killed, ok := r.crashes.Load(data); ok {
		<-killed.(*Process).ended
	}
}

func (p *Process) exit(err error) {
	defer close(p.ended)
	p.Cable.Crash()
	select {
	case files := <-p.killed:
		p.err = errKilled
		if err := files.restore(); err != nil {
			p.rig.Error(err)
		}
	default:
		p.err = errors.Join(err, redate(p.data, time.Now()))
	}
}

// Hangups receives SIGHUP.
func (p *Process) Hangups() <-chan os.Signal { return p.hangups }

// Signal delivers SIGHUP, SIGINT, SIGTERM or SIGKILL.
func (p *Process) Signal(s os.Signal) error {
	switch s {
	case syscall.SIGHUP:
		select {
		case p.hangups <- s:
		default: // one is pending
		}
	case os.Interrupt, syscall.SIGTERM:
		p.cancel()
	case os.Kill:
		p.Kill()
	default:
		return fmt.Errorf("the signal %q needs a real process", s)
	}
	return nil
}

// Kill stands in for kill -9, and takes no time. Goroutines cannot be killed, so the
// process shuts down without a network, and its data directory is then put back.
// Its other files, such as clips, are not.
func (p *Process) Kill() {
	synctest.Wait()
	if p.hasEnded() || len(p.killed) > 0 {
		return
	}
	p.rig.Must(redate(p.data, p.began))
	files, err := takeSnapshot(p.data)
	p.rig.Must(err)
	p.killed <- files
	if p.data != "" {
		p.rig.crashes.Store(p.data, p)
	}
	p.Cable.Crash()
	p.cancel()
	synctest.Wait()
}

func (p *Process) hasEnded() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

// Wait waits for the process to end, and returns its error.
func (p *Process) Wait() error {
	<-p.ended
	return p.err
}

// Terminate sends SIGTERM and waits.
func (p *Process) Terminate() error {
	p.cancel()
	return p.Wait()
}
