//go:build unix

package extensions

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/extensions/nats/natstest"
	processes "callboard/cmd/callboard/internal/bench/network"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/subscribe/protocol"
)

// onNATS are brokers in processes of their own that use NATS, and two programs.
type onNATS struct {
	*processes.Network
	*testing.T
	ctx      context.Context
	programs []*processes.Program
	stop     func() // the robots
}

func startOnNATS(t *testing.T, c processes.Config) *onNATS {
	c.Dir, c.Log = t.TempDir(), func(broker, line string) { t.Logf("%s says %s", broker, line) }
	n, err := processes.Start(t.Context(), c)
	o := &onNATS{Network: n, T: t, ctx: t.Context()}
	o.must(err)
	t.Cleanup(func() { _ = n.Close() })
	o.active()
	for _, name := range []string{"p1", "p2"} {
		p, err := n.NewProgram(o.ctx, name, 0, []int{0, 1}, nil)
		o.must(err)
		t.Cleanup(p.Close)
		o.programs = append(o.programs, p)
	}
	o.stop = n.Robots.Start(o.ctx, 100)
	t.Cleanup(o.stop)
	return o
}

func (o *onNATS) must(errs ...error) {
	o.Helper()
	if err := errors.Join(errs...); err != nil {
		o.Fatal(err)
	}
}

func (o *onNATS) active() *processes.Broker {
	o.Helper()
	b, err := o.Active(o.ctx)
	o.must(err)
	return b
}

// goesOn waits until both programs get new readings.
func (o *onNATS) goesOn() {
	o.Helper()
	o.must(o.programs[0].Gets(o.ctx, 3), o.programs[1].Gets(o.ctx, 3))
}

// says waits until a process is not ready, for a reason.
func (o *onNATS) says(b *processes.Broker, why string) {
	o.Helper()
	commandtest.WaitFor(o.ctx, o.T, b.Name+" says: "+why, func() bool { return strings.Contains(fmt.Sprint(b.Ready(o.ctx)), why) })
}

// judge fails if a program has missed what the other has got, or was told of a gap.
func (o *onNATS) judge() {
	o.Helper()
	o.stop()
	v, err := o.Rest(o.ctx, o.programs...)
	if o.must(err); len(v.Faults) > 0 || v.Counts.Declared > 0 {
		o.Errorf("%+v", v)
	}
}

// TestMinority: a broker that is left with one server of three promises nothing, and steps
// down. It goes on when a majority is back.
func TestMinority(t *testing.T) {
	servers := commandtest.NATSFor(t, 3)
	o := startOnNATS(t, processes.Config{Brokers: 1, Sources: []int{0, 0}, More: func(int) string { return "[store]\n" + servers.TOML() }})
	o.goesOn()
	leader, err := servers.Leader(o.ctx, "callboard-b1")
	o.must(err)
	others := slices.DeleteFunc(slices.Clone(servers), func(s *natstest.Server) bool { return s == leader })
	others[0].Kill()
	o.must(others[1].Freeze())
	given := o.Robots.Given(0) + 10 // a signal takes its time
	o.says(o.Brokers()[0], "is not ready")
	if last := o.programs[0].Last(0); last > given {
		t.Errorf("reading %d has come; a majority was there until %d", last, given)
	}
	o.must(others[1].Thaw())
	o.goesOn()
	o.judge()
}

// TestProcessesOfOneBroker: one that is cut off from NATS steps down and follows. One that
// stood still while another took over ends with an error. One that is stopped hands over.
func TestProcessesOfOneBroker(t *testing.T) {
	server := commandtest.NATSFor(t, 1)
	var lines []*processes.Proxy
	for range 2 {
		line, err := processes.NewProxy(0)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = line.Close() })
		line.Forward(strings.TrimPrefix(server.URL(), "nats://"))
		lines = append(lines, line)
	}
	o := startOnNATS(t, processes.Config{Brokers: 2, OneID: true, Sources: []int{0, 0}, More: func(i int) string {
		return fmt.Sprintf("[store]\nnats = [\"nats://%s\"]\n", lines[i].Address())
	}})
	o.goesOn()
	i := slices.Index(o.Brokers(), o.active())
	first, second := o.Brokers()[i], o.Brokers()[1-i]
	o.says(second, "the broker is at "+first.URL())

	o.programs[1].Leave(time.Second, 0)
	lines[i].Cut()
	o.says(first, "cannot use the broker's store")
	o.goesOn()
	lines[i].Heal()
	o.says(first, "the broker is at "+second.URL())

	o.must(second.Pause(), first.AwaitReady(o.ctx), second.Continue())
	if code := second.Wait(); code != cmdutil.ExitFailed {
		t.Errorf("a process that was followed ends with %d", code)
	}
	o.goesOn()

	o.must(second.Start(o.ctx), first.Stop())
	o.goesOn()
	o.judge()
}

// TestFleetCommands: what people do with a fleet, whose brokers have their stores with NATS too.
func TestFleetCommands(t *testing.T) {
	server := commandtest.NATSFor(t, 1)
	fleet := func(args ...string) *exec.Cmd {
		return exec.CommandContext(t.Context(), "callboard", slices.Concat([]string{"pool"}, args, []string{"--name", "lab", "--nats", server.URL()})...)
	}
	expect := func(code int, want string, args ...string) {
		t.Helper()
		c := fleet(args...)
		if out, _ := c.CombinedOutput(); c.ProcessState.ExitCode() != code || !strings.Contains(string(out), want) {
			t.Errorf("%q ends with %d: %s; expected %d and %q", args, c.ProcessState.ExitCode(), out, code, want)
		}
	}
	expect(cmdutil.ExitFailed, "there is no pool lab", "list")
	expect(cmdutil.ExitUsage, "HOST:PORT missing", "add")
	expect(cmdutil.ExitOK, "added 127.0.0.9:6666 r1", "add", "--player-cfg", "../../../../../worlds/cave.cfg", "--host", "127.0.0.9")
	expect(cmdutil.ExitOK, "127.0.0.9:6666\tr1\tcave\t-\twaiting", "list")
	listed, err := exec.CommandContext(t.Context(), "callboard", "pool", "list", "--name", "lab", "--nats", server.URL()).Output()
	if err != nil || !strings.Contains(string(listed), "127.0.0.9:6666\tr1") {
		t.Errorf("pool list does not show what pool add has added: %v: %s", err, listed)
	}
	expect(cmdutil.ExitFailed, "the pool has a robot r1 at 127.0.0.9:6666", "add", "r1=localhost:1")
	expect(cmdutil.ExitFailed, `no robot or Player server "r9"`, "remove", "r9")
	expect(cmdutil.ExitOK, "removed 127.0.0.9:6666 r1", "remove", "r0", "127.0.0.9:6666", "r2")

	o := startOnNATS(t, processes.Config{Brokers: 2, Every: true, Sources: []int{processes.Nobody, processes.Nobody}, More: func(int) string {
		return "[pool]\nname = \"lab\"\n[store]\n" + server.TOML()
	}})
	watch := fleet("watch")
	out, err := watch.StdoutPipe()
	o.must(err, watch.Start())
	t.Cleanup(func() { _ = watch.Wait() })
	defer time.AfterFunc(2*time.Minute, func() { _ = watch.Process.Kill() }).Stop()
	lines := bufio.NewScanner(out)
	shows := func(want string) {
		t.Helper()
		for lines.Scan() {
			if strings.HasSuffix(lines.Text(), want) {
				return
			}
		}
		t.Fatalf("watch does not show %q", want)
	}
	expect(cmdutil.ExitOK, "added", "add", "r0="+o.Robots.Address(0), "r1="+o.Robots.Address(1))
	shows("claimed b2")
	o.goesOn()
	o.must(o.Brokers()[0].Kill()) // where the programs are
	o.goesOn()
	expect(cmdutil.ExitOK, `"robots":["r0"],"broker":"b2","state":"claimed"`, "list", "--json")
	expect(cmdutil.ExitOK, "removed", "remove", "r0")
	shows("r0 removed")
	commandtest.WaitFor(o.ctx, t, "r0 is told to be away", func() bool { return o.programs[0].State(0) == protocol.RobotAway })
}
