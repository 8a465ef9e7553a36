package procgroup

import (
	"os"
	"os/exec"

	"golang.org/x/sys/windows"
)

// Group is a process and, through a job object, its descendants.
type Group struct {
	leader *os.Process
	job    windows.Handle // 0 if it could not be created
}

// Start starts cmd as the leader of a new group.
func Start(cmd *exec.Cmd) (*Group, error) {
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	g := &Group{leader: cmd.Process}
	if job, err := windows.CreateJobObject(nil, nil); err == nil {
		g.job = job
		_ = g.leader.WithHandle(func(h uintptr) { _ = windows.AssignProcessToJobObject(job, windows.Handle(h)) })
	}
	return g, nil
}

// Kill kills every process in the group. Call it only once.
func (g *Group) Kill() {
	g.terminate()
	g.release()
}

// Interrupt kills at once, since a job cannot be sent Ctrl-C.
func (g *Group) Interrupt() { g.terminate() }

// terminate kills at once, since Windows has no SIGTERM.
func (g *Group) terminate() {
	if g.job != 0 {
		_ = windows.TerminateJobObject(g.job, 1)
	}
	_ = g.leader.Kill()
}

func (g *Group) release() {
	if g.job != 0 {
		_ = windows.CloseHandle(g.job)
	}
}
