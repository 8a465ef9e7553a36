//go:build unix

package mainjob

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/subscribe/protocol"
)

// execRig is a broker without robots, and a watch of the readings that a test publishes.
type execRig struct {
	*commandtest.Reloadable
	watch commandtest.RunningCommand
	out   *commandtest.LineLog
	ws    string
}

func newExecRig(t *testing.T, command string, flags ...string) *execRig {
	rig := commandtest.NewReloadRig(t)
	r := &execRig{Reloadable: rig.Serve("b", rig.Address(), "heartbeat = 1\n")}
	r.ws = "ws" + strings.TrimPrefix(r.URL, "http") + "/ws"
	r.watch, r.out = r.Start(append([]string{"watch", "custom.n >= 0", "--broker", r.ws, "--exec", command}, flags...)...)
	r.out.Await(1, "watching")
	return r
}

// publish sends readings with n from 0 on.
func (r *execRig) publish(robot string, count int) {
	r.Helper()
	var lines strings.Builder
	for n := range count {
		fmt.Fprintf(&lines, `{"n": %d}`+"\n", n)
	}
	r.Must(r.Spawn("", lines.String(), r.NewLog("publish"), []string{"publish", robot, "--broker", r.ws}).Wait())
}

func (r *execRig) exits(want int) {
	r.Helper()
	if got := commandtest.AwaitExit(r.watch); got != want {
		r.Fatalf("watch exited with status %d, want %d", got, want)
	}
}

func (r *execRig) read(name string) string {
	text, err := os.ReadFile(filepath.Join(r.Dir, name))
	r.Must(err)
	return string(text)
}

func TestExecRunsInOrderAndOneAtATime(t *testing.T) {
	r := newExecRig(t, `mkdir lock && cat >> got && echo "ran $CALLBOARD_ROBOT" && rmdir lock`, "--count", "20")
	const hostile = "$(touch${IFS}owned);`id`'"
	r.publish(hostile, 25)
	r.exits(0)
	lines := strings.Split(strings.TrimSpace(r.read("got")), "\n")
	for i, line := range lines {
		var n protocol.Notify
		var reading struct{ N int }
		r.Must(json.Unmarshal([]byte(line), &n))
		if r.Must(json.Unmarshal(n.Reading, &reading)); reading.N != i || n.Robot != hostile {
			t.Errorf("line %d is %s", i, line)
		}
	}
	if ran := strings.Count(string(r.out.Text), "ran "+hostile+"\n"); len(lines) != 20 || ran != 20 {
		t.Errorf("%d inputs and %d outputs, want 20 of each", len(lines), ran)
	}
	if _, err := os.Stat(filepath.Join(r.Dir, "owned")); err == nil {
		t.Error("the shell expanded the robot's name")
	}
	r.out.Lacks("custom:0")
}

func TestExecFailures(t *testing.T) {
	for name, c := range map[string]struct {
		command, want string
		status        int
	}{
		"fails once":   {`! grep -q '"n":1'`, `(?s)for oven failed: exit status 1\n.*failed for 1 of 3 notifications`, 1},
		"missing":      {"./no-such-program", `(?s)not found.*cannot run the command: exit status 127`, 1},
		"unread input": {"echo done", `(done\n){3}`, 0},
		"background":   {"test -e once || { touch once; sleep 600 & }", `left a background process`, 1},
	} {
		t.Run(name, func(t *testing.T) {
			r := newExecRig(t, c.command, "--count", "3")
			r.publish("oven", 3)
			r.exits(c.status)
			r.out.Await(1, c.want)
		})
	}
}

func TestExecSlowCommand(t *testing.T) {
	r := newExecRig(t, "until test -e go; do sleep 0.05; done; cat >> got", "--client", "slow", "--count", "250")
	r.publish("oven", 250)
	r.Shows("/api/subscriptions", `"num":0,"last":250`, true)
	r.WriteFile("go", "")
	r.exits(0)
	if n := strings.Count(r.read("got"), "\n"); n != 250 {
		t.Errorf("the command ran %d times, want 250", n)
	}
	r.out.Await(1, `\d+ notifications are waiting for the command`)
	r.out.Lacks("lost")
}

func TestExecInterrupted(t *testing.T) {
	r := newExecRig(t, `sleep 600 & echo "child $!"; wait`, "--client", "durable")
	r.publish("oven", 1)
	child, err := strconv.Atoi(r.out.Await(1, `child (\d+)\n`))
	r.Must(err)
	r.Must(r.watch.Signal(os.Interrupt))
	r.exits(0)
	r.out.Await(1, `(?s)for oven was interrupted.*at least 1 notification unhandled`)
	commandtest.Until(t, "the command's child ends", func() bool {
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", child)) // a container may have nobody to reap it
		return syscall.Kill(child, 0) != nil || strings.Contains(string(stat), ") Z ")
	})
	r.Shows("/api/subscriptions", `"attached":false.*"num":0,"last":1`, true)
}
