package commandtest

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"callboard/internal/testing/systemtest"
)

// NewBroker starts a broker with simulated robots, and returns where it is.
func NewBroker(t *testing.T) (url string) {
	t.Helper()
	systemtest.Require(t)
	cmd := exec.Command("callboard", "demo", "--listen", "127.0.0.1:0", "--log-level", "error")
	cmd.Env = append(os.Environ(), "TMPDIR="+t.TempDir())
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Signal(os.Interrupt)
		cmd.Wait()
	})
	var address string
	if _, err := fmt.Fscanln(out, &address); err != nil {
		t.Fatal(err)
	}
	go io.Copy(io.Discard, out)
	return "ws" + strings.TrimPrefix(address, "http") + "/ws"
}

// Against returns a callboard process that uses a broker and ends with the test.
func Against(t *testing.T, broker, command string, args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(t.Context(), 2*Patience)
	cmd := exec.CommandContext(ctx, "callboard", append([]string{command, "--broker", broker}, args...)...)
	t.Cleanup(func() {
		cancel()
		cmd.Wait()
	})
	return cmd
}

// StartWorker starts callboard work and waits until it serves its queue.
func StartWorker(t *testing.T, broker string, args ...string) *exec.Cmd {
	t.Helper()
	cmd := Against(t, broker, "work", args...)
	log, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(log); lines.Scan(); {
		if strings.Contains(lines.Text(), "msg=serving") {
			return cmd
		}
	}
	t.Fatal("the worker did not start")
	return nil
}
