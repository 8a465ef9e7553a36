package stage

import (
	"context"
	"os/exec"
	"strings"
	"sync"
	"time"

	"callboard/internal/procgroup"
)

const (
	// exitWait is how long a process has to exit before it is killed. Player's writelog needs it to flush.
	exitWait  = 3 * time.Second
	maxOutput = 8 << 10
	// shownLines is how many lines of a process's output explain its failure.
	shownLines = 10
)

// process is a program and its descendants. They also end if this process is killed.
type process struct {
	cancel func()
	exited chan struct{} // closed once err is set
	err    error
	watch  func(output string)

	mu     sync.Mutex
	output []byte // the last maxOutput bytes
}

// startProcess runs a command line in dir, with env as its environment. watch takes the end of
// its output after each write.
func startProcess(line []string, dir string, env []string, watch func(output string)) *process {
	ctx, cancel := context.WithCancel(context.Background())
	p := &process{cancel: cancel, exited: make(chan struct{}), watch: watch}
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	cmd.Dir = dir
	cmd.Env = env
	cmd.Stdout = p
	cmd.Stderr = p
	cmd.WaitDelay = exitWait
	go func() {
		defer close(p.exited)
		p.err = procgroup.Run(ctx, cmd)
	}()
	return p
}

func (p *process) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.output = append(p.output, b...)
	p.watch(string(p.output))
	p.output = p.output[max(0, len(p.output)-maxOutput):]
	return len(b), nil
}

func (p *process) stop() {
	p.cancel()
	<-p.exited
}

// ending describes how a process that has exited did so.
func (p *process) ending() string {
	if p.err == nil {
		return "exit status 0"
	}
	return p.err.Error()
}

func (p *process) lastLines() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return lastLines(string(p.output))
}

// lastLines returns the end of an output, without empty lines.
func lastLines(output string) string {
	var lines []string
	for line := range strings.Lines(strings.ToValidUTF8(output, "")) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines[max(0, len(lines)-shownLines):], "\n")
}
