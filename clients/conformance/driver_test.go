//go:build linux

package conformance

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"callboard/internal/testing/systemtest"
)

// library is a client library, with what runs its driver.
type library struct {
	name    string
	command func(testing.TB) *exec.Cmd
}

const pythonDriver = "../python/testdata/driver.py"

// libraries are all that there are.
var libraries = []library{
	{"go", func(testing.TB) *exec.Cmd {
		cmd := exec.Command(os.Args[0])
		cmd.Env = append(os.Environ(), driving+"=1")
		return cmd
	}},
	{"js", func(t testing.TB) *exec.Cmd { return systemtest.Node(t, "../js/testdata/driver.js") }},
	{"python", func(t testing.TB) *exec.Cmd { return pythonCommand(t, pythonDriver) }},
}

func pythonCommand(t testing.TB, file string) *exec.Cmd {
	cmd := exec.Command(systemtest.Python(t), file)
	cmd.Env = append(os.Environ(), "PYTHONPATH=../python")
	return cmd
}

// driver is a program that has one client of a library. It reads a configuration
// and then what to do, a JSON object a line, and prints what comes of it in the
// same way.
type driver struct {
	cmd     *exec.Cmd
	in      io.WriteCloser
	events  chan object
	results chan object
	end     chan object     // what the client ended with
	err     error           // why its output has ended
	log     strings.Builder // its standard error; complete after kill
}

func (l library) start(t *testing.T, configuration object) *driver {
	t.Helper()
	cmd := l.command(t)
	d := &driver{cmd: cmd, events: make(chan object, 1<<16), results: make(chan object, 1<<10), end: make(chan object, 1)}
	d.cmd.Stderr = io.MultiWriter(t.Output(), &d.log)
	in, err := d.cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	d.in = in
	out, err := d.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := d.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	read := make(chan struct{})
	go func() {
		defer close(read)
		d.read(out)
	}()
	t.Cleanup(func() {
		d.kill()
		<-read
	})
	d.say(t, configuration)
	return d
}

func (d *driver) say(t *testing.T, what object) {
	t.Helper()
	text, err := json.Marshal(what)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := d.in.Write(append(text, '\n')); err != nil {
		t.Fatalf("the driver does not listen: %v", err)
	}
}

func (d *driver) read(out io.Reader) {
	defer close(d.events)
	defer close(d.results)
	defer close(d.end)
	lines := bufio.NewReader(out)
	for {
		line, err := lines.ReadString('\n')
		if err != nil {
			d.err = err
			return
		}
		var m object
		if err := json.Unmarshal([]byte(line), &m); err != nil {
			d.err = fmt.Errorf("the driver printed %q: %w", line, err)
			return
		}
		switch {
		case m["event"] != nil:
			d.events <- m
		case m["result"] != nil:
			d.results <- m
		default:
			d.end <- m
		}
	}
}

func (d *driver) kill() {
	d.cmd.Process.Kill()
	d.cmd.Wait()
}

// next returns what comes next.
func (d *driver) next(from <-chan object) (object, error) {
	select {
	case m, open := <-from:
		if !open {
			return nil, fmt.Errorf("the driver has ended: %v", d.err)
		}
		return m, nil
	case <-time.After(patience):
		return nil, fmt.Errorf("the driver printed nothing")
	}
}

// result returns the result of what was asked for by a tag. Others are kept.
func (d *driver) result(tag string, kept map[string]object) (object, error) {
	for {
		if m := kept[tag]; m != nil {
			delete(kept, tag)
			return m, nil
		}
		m, err := d.next(d.results)
		if err != nil {
			return nil, err
		}
		kept[fmt.Sprint(m["result"])] = m
	}
}

func firstWord(s string) (string, string) {
	word, rest, _ := strings.Cut(s, " ")
	return word, strings.TrimSpace(rest)
}
