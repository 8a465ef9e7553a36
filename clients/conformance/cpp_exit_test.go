//go:build linux

package conformance

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// runCppToExit runs a program beside a script, after which it must exit with status 0.
func runCppToExit(t *testing.T, cmd *exec.Cmd, script func()) {
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if t.Failed() {
			cmd.Process.Kill()
		}
		if err := cmd.Wait(); err != nil {
			t.Errorf("%s: %v", filepath.Base(cmd.Path), err)
		}
	}()
	script()
}

// testCppSlowName checks that a look-up that never ends delays neither another broker nor the exit.
func testCppSlowName(t *testing.T, build string) {
	p := newCppPlay(t, library{})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	byName := strings.Replace(p.brokers["a"].url(), "127.0.0.1", "localhost", 1)
	cmd := exec.CommandContext(ctx, filepath.Join(build, "slow_name"), "ws://gone.test:1/ws", byName)
	runCppToExit(t, cmd, func() {
		p.playLines(`a accept
			a < hello
			a > welcome
			a < list
			a > reply {"result": []}
			a gone 1000 goodbye`)
	})
}

// testCppInterrupt checks that the manual's program prints a match, and ends its session on Ctrl-C.
func testCppInterrupt(t *testing.T, build string) {
	wantOnCppPage(t, "examples/watch.cpp")
	p := newCppPlay(t, library{})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Join(build, "watch"))
	cmd.Env = append(os.Environ(), "CALLBOARD_URL="+p.brokers["a"].url())
	var output strings.Builder
	cmd.Stdout = &output
	runCppToExit(t, cmd, func() {
		p.playLines(`a accept
			a < hello
			a > welcome
			a < subscribe {"id": "s1", "condition": "laser.min < 0.35", "trigger": "rising", "select": {"min": "laser.min"}}
			a > subscribed {"id": "s1"}
			a > notify {"seq": 1, "robot": "r0", "time": 2.5, "subscriptions": [{"id": "s1", "values": {"min": 0.25}}]}
			a acks s1=1`)
		if err := cmd.Process.Signal(os.Interrupt); err != nil {
			t.Fatal(err)
		}
		p.playLines("a < unsubscribe\na gone 1000 goodbye")
	})
	if got, want := output.String(), "r0 2.5 0.25\n"; got != want {
		t.Errorf("it printed %q, expected %q", got, want)
	}
}

// testCppWall checks that the manual's first program drives, and that Ctrl-C ends it quietly after a clean close.
func testCppWall(t *testing.T, build string) {
	wantOnCppPage(t, "examples/wall.cpp")
	p := newCppPlay(t, library{})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Join(build, "wall"))
	cmd.Env = append(os.Environ(), "CALLBOARD_URL="+p.brokers["a"].url())
	var output strings.Builder
	cmd.Stdout = &output
	cmd.Stderr = &output
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	const match = `{"op": "notify", "source": "w", "seq": 1, "robot": "r0", "subscriptions": [{"id": "wait", "values": {"near": 0.25}}]}`
	p.playLines(`a accept
		a < hello
		a > welcome
		a < command {"name": "velocity", "args": [0.3, 0, 0]}
		a > reply
		a < wait {"condition": "laser.front < 0.5", "robots": ["r0"], "timeout": 30, "once": true}
		a > reply {"result": {"cursor": "c", "matches": [%[1]s]}}
		a < wait {"end": true}
		a < command {"name": "velocity", "args": [0, 0, 0.5]}
		a > reply
		a < wait {"timeout": 2}
		a > reply {"result": {"cursor": "c", "done": true}}
		a < wait {"end": true}
		a < command {"name": "stop"}
		a > reply
		a < read
		a > reply {"result": {"values": {"$selected": 1.5}}}
		a < wait {"trigger": "rising"}
		a > reply {"result": {"cursor": "c", "matches": [%[1]s]}}
		a < wait {"cursor": "c"}`, match)
	if err := cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	p.playLines(`a < renew {"end": true}
		a gone 1000 goodbye`)
	if err := cmd.Wait(); err == nil || err.Error() != "signal: interrupt" {
		t.Errorf("it ended with %v, expected the signal", err)
	}
	if got, want := output.String(), "1.5\nr0 0.25\n"; got != want {
		t.Errorf("it printed %q, expected %q", got, want)
	}
}

func wantOnCppPage(t *testing.T, example string) {
	source, err := os.ReadFile(filepath.Join("../cpp", example))
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../../docs/4-programs/cpp.md")
	if err != nil || !strings.Contains(string(page), string(source)) {
		t.Errorf("docs/4-programs/cpp.md does not show %s: %v", example, err)
	}
}
