//go:build unix

package lockstep

import (
	"os"
	"os/exec"
	"syscall"
)

func shell(line string) *exec.Cmd {
	cmd := exec.Command("/bin/sh", "-c", line)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd
}

// supervise returns a function that kills the leader's process group.
//
// It adds a watchdog to the group, which kills the group when its stdin closes. This
// covers a parent that is itself killed, and keeps the group's id from being reused.
func supervise(leader *os.Process) (kill func()) {
	watchdog := shell("read line; kill -9 0")
	watchdog.SysProcAttr.Pgid = leader.Pid
	_, err := watchdog.StdinPipe()
	watched := err == nil && watchdog.Start() == nil // fails if the group is already gone
	return func() {
		_ = syscall.Kill(-leader.Pid, syscall.SIGKILL)
		if watched {
			_ = watchdog.Wait()
		}
	}
}
