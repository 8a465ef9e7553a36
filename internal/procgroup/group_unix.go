//go:build unix

package procgroup

import (
	"os/exec"
	"syscall"
)

// Group is a process group.
type Group struct {
	id       int
	watchdog *exec.Cmd // nil if it could not start
}

// Start starts cmd as the leader of a new group.
//
// It adds a watchdog to the group, which kills the group when its stdin closes. This
// covers a parent that is itself killed, and keeps the group's id from being reused.
func Start(cmd *exec.Cmd) (*Group, error) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	g := &Group{id: cmd.Process.Pid}
	watchdog := exec.Command("/bin/sh", "-c", "trap '' INT TERM HUP; read line; kill -9 0")
	watchdog.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: g.id}
	if _, err := watchdog.StdinPipe(); err == nil && watchdog.Start() == nil { // fails if the group is already gone
		g.watchdog = watchdog
	}
	return g, nil
}

// Kill kills every process in the group. Call it only once.
func (g *Group) Kill() {
	_ = syscall.Kill(-g.id, syscall.SIGKILL)
	g.release()
}

// Interrupt sends the group the signal of Ctrl-C.
func (g *Group) Interrupt() { _ = syscall.Kill(-g.id, syscall.SIGINT) }

func (g *Group) terminate() { _ = syscall.Kill(-g.id, syscall.SIGTERM) }

func (g *Group) release() {
	if g.watchdog != nil {
		_ = g.watchdog.Process.Kill()
		_ = g.watchdog.Wait()
	}
}
