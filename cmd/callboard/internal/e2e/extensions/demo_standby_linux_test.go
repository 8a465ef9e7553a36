package extensions

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/testing/commandtest"
)

// isInCommandLine reports whether the command line of some process contains a text.
func isInCommandLine(text string) bool {
	files, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	return slices.ContainsFunc(files, func(file string) bool {
		line, _ := os.ReadFile(file) // empty if the process has ended
		return strings.Contains(string(line), text)
	})
}

// A terminal sends its interrupt to the whole process group.
func TestStandbyDemoInterruptedWhileItsBrokersStart(t *testing.T) {
	t.Parallel()
	r := commandtest.NewReloadRig(t)
	log := r.NewLog("demo")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	demo := exec.CommandContext(ctx, "callboard", "demo", "--standby", "--robots", "1", "--player-port", "0")
	demo.Env = append(os.Environ(), "TMPDIR="+r.Dir)
	demo.Stdout = log
	demo.Stderr = log
	demo.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	r.Must(demo.Start())
	commandtest.Until(t, "a broker's process has started", func() bool { return isInCommandLine(r.Dir) })

	r.Must(syscall.Kill(-demo.Process.Pid, syscall.SIGINT))
	r.Must(demo.Wait())
}

func TestBrokersEndWithKilledStandbyDemo(t *testing.T) {
	t.Parallel()
	r := commandtest.NewReloadRig(t)
	demo, log := r.Start("demo", "--standby", "--robots", "1", "--player-port", "0")
	log.Await(1, "standby status")

	r.Must(demo.Signal(os.Kill))
	for broker := 1; broker <= 3; broker++ {
		address := log.Await(broker, `(?m)^http://(\S+)\n`)
		commandtest.Until(t, "nothing listens on "+address, func() bool {
			conn, err := net.Dial("tcp", address)
			if err == nil {
				r.Must(conn.Close())
			}
			return err != nil
		})
	}
}
