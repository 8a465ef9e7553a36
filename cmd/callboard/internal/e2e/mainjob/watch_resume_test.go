//go:build unix

package mainjob

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

// newResumeRig returns two linked brokers with one working directory.
func newResumeRig(t *testing.T, tables string) (a, b *execRig) {
	rig := commandtest.NewReloadRig(t)
	links := []string{rig.Address(), rig.Address()}
	var brokers []*execRig
	for i := range links {
		text := fmt.Sprintf("links = %q\n[registry]\nbroker = \"b0\"\n", links[i]) + commandtest.NeighbourTable(fmt.Sprint("b", 1-i), links[1-i])
		broker := rig.Serve(fmt.Sprint("b", i), rig.Address(), text+tables)
		brokers = append(brokers, &execRig{Reloadable: broker, ws: broker.URL})
	}
	brokers[1].Shows("/api/brokers", `"links":\["b1"\]`, true)
	return brokers[0], brokers[1]
}

func (r *execRig) resume(condition string, flags ...string) {
	r.watch, r.out = r.Start(append([]string{"watch", condition, "--broker", r.ws, "--resume", filepath.Join(r.Dir, "session"), "--timeout", "60"}, flags...)...)
}

func (r *execRig) stopAfter(pattern string, signal os.Signal, status int) {
	r.Helper()
	r.out.Await(1, pattern)
	r.Must(r.watch.Signal(signal))
	r.exits(status)
}

// numbers returns the values of n that the last watch printed.
func (r *execRig) numbers() (all []int) {
	for _, match := range r.out.Find(`(?: n=|"n":)(\d+)`) {
		n, err := strconv.Atoi(string(match[1]))
		r.Must(err)
		all = append(all, n)
	}
	return all
}

func (r *execRig) printed(from, to int) {
	r.Helper()
	var want []int
	for n := from; n <= to; n++ {
		want = append(want, n)
	}
	if got := r.numbers(); !slices.Equal(got, want) {
		r.Fatalf("watch printed %v, want %d to %d", got, from, to)
	}
	r.out.Lacks("lost|missing|warning|violated")
}

func TestResumeAtAnotherBroker(t *testing.T) {
	t.Parallel()
	a, b := newResumeRig(t, "")
	a.resume(commandtest.AnyNumber)
	a.stopAfter("watching", os.Interrupt, 0)
	a.publish("oven", 2000)
	b.resume(commandtest.AnyNumber, "--count", "7")
	b.exits(0)
	b.printed(0, 6)
	a.resume(commandtest.AnyNumber, "--count", "3", "--exec", "cat", "--trigger", "every")
	a.exits(0)
	a.printed(7, 9)
	b.resume(commandtest.AnyNumber, "--exec", "echo started; sleep 600")
	b.stopAfter("started", os.Interrupt, 0)

	a.resume(commandtest.AnyNumber, "--exec", `grep -v '"n":100[,}]' || { echo stalled; while echo; do sleep 0.1; done; }`)
	a.stopAfter("stalled", os.Kill, -1)
	a.printed(10, 99)
	b.resume(commandtest.AnyNumber)
	b.stopAfter("n=1999", os.Interrupt, 0)
	b.printed(min(100, max(10, b.numbers()[0])), 1999)

	a.publish("oven", 1)
	a.resume(commandtest.AnyNumber, "--count", "1")
	a.exits(0)
	a.printed(0, 0)
	info, err := os.Stat(filepath.Join(a.Dir, "session"))
	a.Must(err)
	if info.Mode().Perm() != 0o600 {
		t.Errorf("the file has mode %v", info.Mode())
	}
}

func TestResumeAfterClosedPipe(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("only Linux shows the unread bytes of a pipe")
	}
	a, b := newResumeRig(t, "")
	a.resume(commandtest.AnyNumber)
	a.stopAfter("watching", os.Interrupt, 0)
	a.publish("oven", 100)
	for i, r := range []*execRig{b, a, b} {
		r.out = r.NewLog("head")
		shell := exec.Command("sh", "-c", `callboard watch "$0" --resume session --broker "$1" --timeout 20 | head -3`, commandtest.AnyNumber, r.ws)
		shell.Dir = r.Dir
		shell.Stdout = r.out
		r.Must(shell.Run())
		r.printed(3*i, 3*i+2)
	}
}

func TestResumeKeepsStates(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		a, b := newResumeRig(t, "")
		const condition = "custom.n == 1 || custom.n == 3"
		a.resume(condition, "--trigger", "change")
		a.stopAfter("watching", os.Interrupt, 0)
		a.publish("oven", 4)
		for n, r := range []*execRig{b, a, b, b} {
			r.resume(condition, "--trigger", "change", "--count", "1", "--json")
			r.exits(0)
			r.printed(n, n)
			r.out.Await(1, fmt.Sprintf(`"state":%v`, n%2 == 1))
		}
	})
}

func TestResumeRefusals(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		a, b := newResumeRig(t, "")
		a.resume("lasr.min < 1") // must not bind the file to the typo
		a.exits(2)
		a.resume(commandtest.AnyNumber)
		a.out.Await(1, "watching")
		b.resume(commandtest.AnyNumber)
		b.exits(1)
		b.out.Await(1, "another watch is using it")
		a.stopAfter("watching", os.Interrupt, 0)
		saved := a.read("session")
		for _, c := range []struct {
			file, flags, want string
			status            int
		}{
			{saved, "--for 2", `has the session of watch 'custom.n >= 0';`, 2},
			{saved, "--client other", `has the session of .* --client`, 2},
			{saved[:len(saved)/2], "", "is damaged", 1},
			{strings.Replace(saved, `"version":1`, `"version":2`, 1), "", "version 2", 1},
			{"[broker]\n", "", "not a session file", 1},
			{"{}", "", "not a session file", 1},
		} {
			a.WriteFile("session", c.file)
			a.resume(commandtest.AnyNumber, strings.Fields(c.flags)...)
			a.exits(c.status)
			a.out.Await(1, c.want)
			if a.read("session") != c.file {
				t.Errorf("%s: the file was changed", c.want)
			}
		}
	})
}

func TestResumeAcknowledgesOnlyWhatIsSaved(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		a, b := newResumeRig(t, "")
		a.resume(commandtest.AnyNumber)
		a.out.Await(1, "watching")
		obstacle := filepath.Join(a.Dir, ".session.new")
		a.Must(os.MkdirAll(filepath.Join(obstacle, "full"), 0o700))
		a.publish("oven", 3)
		a.exits(1)
		a.out.Await(1, "cannot save the session")
		a.Must(os.RemoveAll(obstacle))
		b.resume(commandtest.AnyNumber, "--count", "3")
		b.exits(0)
		b.printed(0, 2)
	})
}

func TestResumeExpired(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		a, b := newResumeRig(t, "[limits.inbox]\nseconds = 1\n")
		a.resume(commandtest.AnyNumber, "--count", "1")
		a.out.Await(1, "watching")
		a.publish("oven", 3)
		a.exits(0)
		a.Shows("/api/subscriptions", "custom", false)
		b.resume(commandtest.AnyNumber)
		b.out.Await(1, "notifications may be missing: the session has expired")
		commandtest.Until(t, "the watch continues", func() bool {
			a.publish("oven", 1)
			return len(b.numbers()) > 0
		})
	})
}

func TestWatchWarnsOfDiscardedNotifications(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		a, b := newResumeRig(t, "")
		a.watch, a.out = a.Start("watch", commandtest.AnyNumber, "--client", "me", "--broker", a.ws)
		a.stopAfter("watching", os.Interrupt, 0)
		a.out.Lacks("warning")
		a.publish("oven", 5)
		_, out := b.Start("watch", commandtest.AnyNumber, "--client", "me", "--broker", b.ws)
		out.Await(1, `warning: .*notifications that waited there were discarded; --resume`)
		out.Await(1, "watching")
		time.Sleep(time.Minute) // simulated
		if warnings := out.Find("warning: "); len(warnings) != 1 {
			t.Errorf("watch warned %d times, want once", len(warnings))
		}
	})
}

// The same broker reports the loss with its welcome.
func TestWatchWarnsOnceAtTheSameBroker(t *testing.T) {
	t.Parallel()
	a, _ := newResumeRig(t, "")
	for restarts := range 6 {
		a.watch, a.out = a.Start("watch", commandtest.AnyNumber, "--client", "me", "--broker", a.ws)
		a.stopAfter("watching", os.Interrupt, 0)
		want := min(restarts, 1)
		if got := len(a.out.Find("warning: ")); got != want {
			t.Fatalf("watch warned %d times, want %d", got, want)
		}
		a.publish("oven", 3)
	}
}

func TestResumeFromAnOlderCopy(t *testing.T) {
	for _, c := range []struct {
		name                        string
		knowsSource                 bool
		usedAtEdge, isResumedAtEdge bool
	}{
		{name: "after a notification", knowsSource: true},
		{name: "before any source"},
		{name: "at an edge", usedAtEdge: true, isResumedAtEdge: true},
		{name: "moving to an edge", isResumedAtEdge: true},
		{name: "moving to the source", usedAtEdge: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				a, b := newResumeRig(t, "")
				atEdge := map[bool]*execRig{false: a, true: b}
				used := atEdge[c.usedAtEdge]
				used.resume(commandtest.AnyNumber)
				used.stopAfter("watching", os.Interrupt, 0)
				a.publish("oven", 10)
				if c.knowsSource {
					used.resume(commandtest.AnyNumber, "--count", "1")
					used.exits(0)
				}
				older := a.read("session")
				used.resume(commandtest.AnyNumber, "--count", "5")
				used.exits(0)
				a.WriteFile("session", older)
				resumed := atEdge[c.isResumedAtEdge]
				resumed.resume(commandtest.AnyNumber)
				resumed.stopAfter("n=9", os.Interrupt, 0)
				resumed.out.Lacks("violated")
				if c.usedAtEdge && !c.isResumedAtEdge && resumed.numbers()[0] == 0 {
					return // the source hears of an edge's acknowledgements only each period
				}
				resumed.out.Await(1, "another watch has received them")
			})
		})
	}
}

func TestResumeExpiredBeforeAnySource(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		a, b := newResumeRig(t, "[limits.inbox]\nseconds = 1\n")
		a.resume(commandtest.AnyNumber)
		a.stopAfter("watching", os.Interrupt, 0)
		a.publish("oven", 3)
		a.Shows("/api/subscriptions", "custom", false)
		saved := a.read("session")
		for _, r := range []*execRig{a, b} {
			a.WriteFile("session", saved)
			r.resume(commandtest.AnyNumber)
			r.stopAfter("notifications may be missing: the session has expired", os.Interrupt, 0)
			a.Shows("/api/subscriptions", "custom", false)
		}
	})
}

func TestResumeAfterTheEdgeFailed(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		a, b := newResumeRig(t, "")
		b.resume(commandtest.AnyNumber, "--count", "1")
		b.out.Await(1, "watching")
		a.publish("oven", 3)
		b.exits(0)
		b.Must(b.Process.Signal(os.Kill))
		a.Shows("/api/brokers", `"links":\["b1"\]`, false)
		a.resume(commandtest.AnyNumber, "--count", "2")
		a.exits(0)
		a.printed(1, 2)
	})
}

// resumeIntoPipe starts a watch, and returns the unread pipe of its stdout.
func (r *execRig) resumeIntoPipe(flags ...string) *os.File {
	if runtime.GOOS != "linux" {
		r.Skip("only Linux shows the unread bytes of a pipe")
	}
	reader, writer, err := os.Pipe()
	r.Must(err)
	defer writer.Close()
	r.out = r.NewLog("watch")
	watch := exec.CommandContext(r.Context(), "callboard", append([]string{"watch", commandtest.AnyNumber, "--broker", r.ws, "--resume", "session"}, flags...)...)
	watch.Dir = r.Dir
	watch.Stdout = writer
	watch.Stderr = r.out
	r.Must(watch.Start())
	r.watch = commandtest.RealCommand{Cmd: watch}
	r.Cleanup(func() { reader.Close() })
	return reader
}

func TestResumeWaitsForALateReader(t *testing.T) {
	t.Parallel()
	a, _ := newResumeRig(t, "")
	a.resume(commandtest.AnyNumber)
	a.stopAfter("watching", os.Interrupt, 0)
	a.publish("oven", 20)
	for n, flags := range [][]string{nil, {"--count", "1"}} {
		pipe := a.resumeIntoPipe(flags...)
		a.out.Await(1, "waiting for the reader of stdout")
		line, err := bufio.NewReader(pipe).ReadString('\n')
		a.Must(err)
		a.Must(pipe.Close())
		a.exits(0)
		if !strings.Contains(line, fmt.Sprint(" n=", n)) {
			t.Fatalf("read %q, want n=%d", line, n)
		}
	}
	a.resume(commandtest.AnyNumber, "--count", "18")
	a.exits(0)
	a.printed(2, 19)
}

func TestResumeRepeatsALineUnreadAtAStop(t *testing.T) {
	t.Parallel()
	a, _ := newResumeRig(t, "")
	a.resume(commandtest.AnyNumber)
	a.stopAfter("watching", os.Interrupt, 0)
	a.publish("oven", 3)
	a.resumeIntoPipe()
	a.stopAfter("waiting for the reader of stdout", os.Interrupt, 0)
	a.out.Await(1, "warning: the last line is still unread")
	a.resume(commandtest.AnyNumber, "--count", "3")
	a.exits(0)
	a.printed(0, 2)
}

func TestResumeBesideAStalledBroker(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		a, b := newResumeRig(t, "")
		a.resume(commandtest.AnyNumber)
		a.stopAfter("watching", os.Interrupt, 0)
		b.Pause()
		a.resume(commandtest.AnyNumber)
		a.stopAfter("cannot check whether the session has expired: a broker does not answer within 1s", os.Interrupt, 0)
	})
}
