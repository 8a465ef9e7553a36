//go:build linux

package conformance

import (
	"bufio"
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/internal/testing/systemtest"
	"callboard/sim/simdriver"
	"callboard/sim/simtest"
	"callboard/worlds"
)

const room = `
resolution 0.02
interval_sim 100
include "rover.inc"
define fence model ( color "gray35" )
fence ( name "north" size [ 16 0.2 1 ] pose [ 0 5 0 0 ] )
fence ( name "south" size [ 16 0.2 1 ] pose [ 0 -5 0 0 ] )
fence ( name "east" size [ 0.2 10 1 ] pose [ 8 0 0 0 ] )
fence ( name "west" size [ 0.2 10 1 ] pose [ -8 0 0 0 ] )
`

// floor has a robot that is led by the test, and one for programs.
const floor = room + `
rover ( name "r0" pose [ 0 0 0 90 ] )
rover ( name "r1" pose [ -4 0 0 0 ] )
`

// walls has robots for the manual's condition: r1 matches where it stands, and r0 once it drives forward.
const walls = room + `
rover ( name "r0" pose [ 0 4.3 0 90 ] )
rover ( name "r1" pose [ -4 4.6 0 0 ] )
`

func openFloor(name string) ([]byte, error) {
	switch name {
	case "floor.world":
		return []byte(floor), nil
	case "walls.world":
		return []byte(walls), nil
	}
	return worlds.Open(name)
}

// program is an example that runs, with what it prints.
type program struct {
	t     *testing.T
	cmd   *exec.Cmd
	lines chan string
	log   strings.Builder // its standard error; complete after cmd.Wait
}

// runs starts a library's example, as a person does.
func runs(t *testing.T, l library, example string, args ...string) *program {
	t.Helper()
	return begin(t, exampleCommand(t, l, example, args...))
}

func exampleCommand(t *testing.T, l library, example string, args ...string) *exec.Cmd {
	t.Helper()
	var cmd *exec.Cmd
	switch l.name {
	case "go":
		cmd = built(t, "../go/examples/"+example)
	case "js":
		cmd = systemtest.Node(t, "../js/examples/"+example+".js")
	case "python":
		cmd = pythonCommand(t, "../python/examples/"+example+".py")
	}
	cmd.Args = append(cmd.Args, args...)
	return cmd
}

const manualBroker = "ws://127.0.0.1:8800/ws"

// manualCommand prepares the first code block on a library's page that contains a text.
func manualCommand(t *testing.T, l library, containing string, replacer *strings.Replacer) *exec.Cmd {
	t.Helper()
	page := map[string]string{"go": "go.md", "js": "javascript.md", "python": "python.md"}[l.name]
	text, err := os.ReadFile("../../docs/4-programs/" + page)
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```"+l.name+"\n(.*?)```").FindAllSubmatch(text, -1)
	index := slices.IndexFunc(blocks, func(block [][]byte) bool { return strings.Contains(string(block[1]), containing) })
	if index < 0 {
		t.Fatalf("%s has no program with %q", page, containing)
	}
	program := replacer.Replace(string(blocks[index][1]))
	file := filepath.Join(t.TempDir(), "program."+map[string]string{"go": "go", "js": "mjs", "python": "py"}[l.name])
	if err := os.WriteFile(file, []byte(program), 0o600); err != nil {
		t.Fatal(err)
	}
	var cmd *exec.Cmd
	switch l.name {
	case "go":
		cmd = built(t, file)
	case "js":
		if err := os.CopyFS(filepath.Join(filepath.Dir(file), "node_modules", "callboard"), os.DirFS("../js")); err != nil {
			t.Fatal(err)
		}
		cmd = systemtest.Node(t, file)
	case "python":
		cmd = pythonCommand(t, file)
		cmd.Env = append(cmd.Env, "PYTHONUNBUFFERED=1")
	}
	return cmd
}

// built builds a Go program, a file or a package.
func built(t testing.TB, source string) *exec.Cmd {
	t.Helper()
	systemtest.Require(t)
	file := filepath.Join(t.TempDir(), "program")
	if out, err := exec.Command("go", "build", "-ldflags=-s -w", "-o", file, source).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return exec.Command(file)
}

func begin(t *testing.T, cmd *exec.Cmd) *program {
	t.Helper()
	p := &program{t: t, cmd: cmd, lines: make(chan string, 1<<12)}
	cmd.Stderr = io.MultiWriter(t.Output(), &p.log)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	read := make(chan struct{})
	go func() {
		defer close(read)
		defer close(p.lines)
		for s := bufio.NewScanner(out); s.Scan(); {
			p.lines <- s.Text()
		}
	}()
	t.Cleanup(func() {
		cmd.Process.Kill()
		<-read
		cmd.Wait()
	})
	return p
}

// says waits for lines, in whatever order; others may come between.
func (p *program) says(patterns ...string) {
	p.t.Helper()
	var passed []string
	late := time.After(2 * patience)
	for len(patterns) > 0 {
		select {
		case line, open := <-p.lines:
			if !open {
				p.t.Fatalf("it has ended after %q; expected %q", passed, patterns)
			}
			passed = append(passed, line)
			patterns = slices.DeleteFunc(patterns, func(want string) bool { return regexp.MustCompile("^" + want + "$").MatchString(line) })
		case <-late:
			p.t.Fatalf("it says %q; expected %q", passed, patterns)
		}
	}
}

// ends waits for its end, which has to be a good one.
func (p *program) ends() {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	defer context.AfterFunc(ctx, func() { p.cmd.Process.Kill() })()
	for range p.lines {
	}
	if state, err := p.cmd.Process.Wait(); err != nil || !state.Success() {
		p.t.Errorf("it ended with %v, %v", state, err)
	}
}

// nextLine waits for the next line of output.
func (p *program) nextLine() string {
	p.t.Helper()
	select {
	case line, open := <-p.lines:
		if !open {
			p.t.Fatal("the program has exited")
		}
		return line
	case <-time.After(2 * patience):
		p.t.Fatal("the program prints nothing")
		return ""
	}
}

// interrupt sends Ctrl-C, and waits for the program to exit.
func (p *program) interrupt() {
	p.t.Helper()
	if err := p.cmd.Process.Signal(os.Interrupt); err != nil {
		p.t.Fatal(err)
	}
	kill := time.AfterFunc(patience, func() { _ = p.cmd.Process.Kill() })
	for range p.lines {
	}
	if !kill.Stop() {
		p.t.Fatal("the program did not exit")
	}
}

// interruptQuietly is interrupt for a program that must fail without having logged anything.
func (p *program) interruptQuietly() {
	p.t.Helper()
	p.interrupt()
	if p.cmd.Wait() == nil {
		p.t.Error("the program exits with status 0 after Ctrl-C")
	}
	if p.log.Len() > 0 {
		p.t.Errorf("the program has logged:\n%s", &p.log)
	}
}

// TestManualPrograms runs the subscribing programs of each library's page. One is stopped during
// a match, and must print that match when it resumes at another broker.
func TestManualPrograms(t *testing.T) {
	systemtest.Require(t)
	for _, l := range libraries {
		t.Run(l.name, func(t *testing.T) {
			p := newPair(t, 0.4, [2]string{}, simtest.Serve(t, openFloor, "walls.world", simdriver.Config{Speed: 2}, "r0", "r1"), nil)
			here, there := p.relays[0].url(), p.relays[1].url()
			stateFile := filepath.Join(t.TempDir(), "watcher.json")
			startResuming := func(broker string) *program {
				return begin(t, manualCommand(t, l, "watcher.json", strings.NewReplacer(manualBroker, broker, "watcher.json", stateFile)))
			}
			asWitness := strings.NewReplacer(manualBroker, here, "watcher.json", stateFile+".witness", `"watcher"`, `"witness"`)
			first := begin(t, manualCommand(t, l, "laser.min < 0.35", asWitness))
			first.says(`r1 [\d.]+ 0\.\d+`)
			resuming := startResuming(here)
			resuming.says(`r1 [\d.]+ 0\.\d+`)
			resuming.interruptQuietly()

			driver := libraries[0].start(t, object{"brokers": []any{here}, "client": "driver"})
			driver.say(t, object{"tag": "1", "do": "command", "args": object{"robot": "r0", "name": "velocity", "args": []any{0.4, 0, 0}}})
			missed := first.nextLine()
			if got := startResuming(there).nextLine(); got != missed {
				t.Errorf("the resumed program printed %q, expected %q", got, missed)
			}
		})
	}
}

func TestManualAsyncioProgram(t *testing.T) {
	t.Setenv("CALLBOARD_URL", newLane(t, 2)[0])
	running := begin(t, manualCommand(t, library{name: "python"}, "asyncio", strings.NewReplacer()))
	running.says("r0 has arrived", "r1 has arrived")
	running.ends()
}

// orders asks the example that serves orders to drive r1 a metre, and then far too many,
// which is taken back.
func orders(t *testing.T, l library, broker string, fleet *program) {
	t.Helper()
	runs(t, l, "drive", broker, "r1").says("serves r1/drive")
	asker := libraries[0].start(t, object{"brokers": []any{broker}, "client": "asker", "backoff": []any{0.02, 0.2}})
	kept := map[string]object{}
	ask := func(tag string, metres float64) {
		asker.say(t, object{"tag": tag, "do": "request", "args": object{"queue": "r1/drive", "body": object{"metres": metres}, "ttl": 600}})
	}
	ask("one", 1)
	got, err := asker.result("one", kept)
	if err != nil {
		t.Fatal(err)
	}
	answer, _ := got["value"].(object)
	if driven, _ := answer["driven"].(float64); driven < 1 || driven > 1.5 {
		t.Fatalf("it has driven %s", shown(got))
	}
	ask("far", 1000)
	fleet.says(`r1 moves at .*`)
	asker.say(t, object{"tag": "back", "do": "cancel", "args": object{"tag": "far"}})
	if got, err := asker.result("far", kept); err != nil || got["error"] == nil {
		t.Fatal(shown(got), err)
	}
	ask("none", 0) // comes in turn: when it is done, so is what was taken back
	if got, err := asker.result("none", kept); err != nil || got["error"] != nil {
		t.Fatal(shown(got), err)
	}
	fleet.says(`r1 stands at .*`)
	asker.kill()
}

// TestExamples runs the examples of each library with a simulated robot that they
// drive and one that they watch.
func TestExamples(t *testing.T) {
	systemtest.Require(t)
	for _, l := range libraries {
		t.Run(l.name, func(t *testing.T) {
			p := newPair(t, 0.4, [2]string{}, simtest.Serve(t, openFloor, "floor.world", simdriver.Config{Speed: 2}, "r0", "r1"), nil)
			here, there := p.relays[0].url(), p.relays[1].url()
			fleet := runs(t, l, "fleet", there, "r*")
			fleet.says(`r0 stands at -?0\.00 -?0\.00`, `r1 stands at -4\.00 -?0\.00`, `r0 is free .*`, `r1 is free .*`)

			runs(t, l, "fleet", here, "r1").says(`r1 stands at .*`) // its name is known there, too
			orders(t, l, here, fleet)
			near := runs(t, l, "near", here, "r1")
			near.says(`r1 stopped, 0\.[67]\d m ahead`)
			near.ends()
			fleet.says(`r1 moves at .*`)
			fleet.says(`r1 stands at -[01]\.\d\d -?0\.\d\d`)

			led := libraries[0].start(t, object{"brokers": []any{here}, "client": "leader", "backoff": []any{0.02, 0.2}})
			led.say(t, object{"tag": "1", "do": "command", "args": object{"robot": "r0", "name": "velocity", "args": []any{0.4, 0, 0.2}}})
			fleet.says(`r0 moves at .*`)
			follow := runs(t, l, "follow", "r0", "r1", here, there)
			follow.says(`attached to b1`, `r0 is \d\.\d m ahead`)
			fleet.says(`r1 moves at .*`)
			p.relays[0].refuse()
			follow.says(`attached to b2`)
			follow.says(`r0 is 1\.[0-6] m ahead`) // it has caught up
			if err := follow.cmd.Process.Signal(os.Interrupt); err != nil {
				t.Fatal(err)
			}
			p.brokers[0].kill()
			fleet.says(`r0 is away`)
		})
	}
}
