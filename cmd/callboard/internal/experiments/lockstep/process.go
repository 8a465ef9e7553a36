package lockstep

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"callboard/internal/procgroup"
)

// process is a shell command and its descendants.
type process struct {
	cmd     *exec.Cmd
	exited  chan struct{} // closed once cmd.ProcessState is set and the output is read
	kill    func()
	stderr  tail
	writing sync.Mutex // serializes stdout and stderr on their shared writer
}

func startProcess(line string, output io.Writer, varied []string, env ...string) (*process, error) {
	p := &process{cmd: procgroup.Shell(context.Background(), line), exited: make(chan struct{})}
	p.cmd.Env = slices.Concat(os.Environ(), varied, env)
	p.cmd.Stderr = &p.stderr
	if output != nil {
		// Python would hold back what it prints to a pipe, and lose it when killed. A later entry overrides this one.
		p.cmd.Env = slices.Insert(p.cmd.Env, 0, "PYTHONUNBUFFERED=1")
		p.cmd.Stdout = lockedWriter{&p.writing, output}
		p.cmd.Stderr = io.MultiWriter(&p.stderr, p.cmd.Stdout)
	}
	p.cmd.WaitDelay = time.Second // a background child may hold the pipes open
	group, err := procgroup.Start(p.cmd)
	if err != nil {
		return nil, err
	}
	p.kill = sync.OnceFunc(group.Kill)
	go func() {
		defer close(p.exited)
		_ = p.cmd.Wait() // ProcessState has the outcome
		p.kill()
	}()
	return p, nil
}

// stop kills what is left of the process and returns the end of its stderr.
func (p *process) stop() string {
	p.kill()
	<-p.exited
	return strings.ToValidUTF8(string(p.stderr), "")
}

// ending describes how a process has ended.
func ending(state *os.ProcessState) string {
	if !state.Exited() {
		return fmt.Sprintf("was terminated (%v)", state)
	}
	return fmt.Sprintf("exited with status %d", state.ExitCode())
}

const maxStderr = 8 << 10

// tail keeps the last maxStderr bytes written to it.
type tail []byte

func (t *tail) Write(b []byte) (int, error) {
	all := append(*t, b...)
	*t = all[max(0, len(all)-maxStderr):]
	return len(b), nil
}

type lockedWriter struct {
	mu *sync.Mutex
	to io.Writer
}

func (w lockedWriter) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.to.Write(b)
}
