package extensions

import (
	"bufio"
	"context"
	"fmt"
	"log/slog"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge/benchtest"
	"callboard/bridge/extensions/nats/natstest"
	"callboard/bridge/recording"
	callboard "callboard/clients/go"
	processes "callboard/cmd/callboard/internal/bench/network"
	"callboard/cmd/callboard/internal/recordings/brokerfeed"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/systemtest"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
	"github.com/nats-io/nats.go"
)

// oneRobot is a network of broker processes in which b1 reads the robot r0.
type oneRobot struct {
	*processes.Network
	t   *testing.T
	ctx context.Context

	mu    sync.Mutex
	lines []string // what the client under test has reported
}

func startOneRobot(t *testing.T, config processes.Config) *oneRobot {
	systemtest.Require(t)
	t.Parallel()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	config.Dir, config.Sources, config.Heartbeat = t.TempDir(), []int{0}, 300*time.Millisecond
	n, err := processes.Start(ctx, config)
	if err != nil {
		t.Fatal(err)
	}
	o := &oneRobot{Network: n, t: t, ctx: ctx}
	t.Cleanup(func() {
		n.Close()
		if lines := o.reported(); t.Failed() {
			t.Logf("the client last reported %q", lines[max(0, len(lines)-20):])
		}
	})
	return o
}

func (o *oneRobot) must(err error) {
	o.t.Helper()
	if err != nil {
		o.t.Fatal(err)
	}
}

func (o *oneRobot) report(words ...any) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.lines = append(o.lines, strings.TrimSpace(fmt.Sprintln(words...)))
}

// reported returns the lines that contain one of the parts, or all lines.
func (o *oneRobot) reported(parts ...string) []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(o.lines), func(line string) bool {
		return parts != nil && !slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(line, part) })
	})
}

// await waits for a line that contains part.
func (o *oneRobot) await(part string) {
	o.t.Helper()
	commandtest.WaitFor(o.ctx, o.t, "the client reports "+part, func() bool { return len(o.reported(part)) > 0 })
}

// publishUntil publishes readings until count lines contain part.
func (o *oneRobot) publishUntil(part string, count int) {
	o.t.Helper()
	commandtest.WaitFor(o.ctx, o.t, "the client reports "+part, func() bool {
		o.Robots.Publish(0)
		return len(o.reported(part)) >= count
	})
}

// observer returns a client at b1 that receives every reading.
func (o *oneRobot) observer() *processes.Program {
	p, err := o.NewProgram(o.ctx, "observer", 0, []int{0}, nil)
	o.must(err)
	o.t.Cleanup(p.Close)
	commandtest.AwaitFirst(o.ctx, o.t, o.Network, []*processes.Program{p})
	return p
}

// publish returns once b1 has read count more readings. Its batches fit any queue.
func (o *oneRobot) publish(observer *processes.Program, count int) {
	for i := count - 1; i >= 0; i-- {
		if o.Robots.Publish(0); i%20 == 0 {
			commandtest.WaitFor(o.ctx, o.t, "b1 has the readings", func() bool { return observer.Last(0) == o.Robots.Given(0) })
		}
	}
}

// relay starts a relay, and reports the messages that it publishes.
func (o *oneRobot) relay(arguments ...string) *commandtest.RelayProcess {
	url := natstest.For(o.t, 1).URL()
	conn, err := nats.Connect(url)
	o.must(err)
	o.t.Cleanup(conn.Close)
	_, err = conn.Subscribe("alarms", func(m *nats.Msg) {
		if state := m.Header.Get("Callboard-State") + m.Header.Get("Callboard-States"); state != "" {
			o.report(state)
		} else {
			o.report("reading", m.Header.Get("Callboard-Time"))
		}
	})
	o.must(err)
	o.must(conn.Flush())
	r := &commandtest.RelayProcess{Arguments: append([]string{"relay", "near=true", "--client", "c", "--subject", "alarms", "--nats", url}, arguments...)}
	for _, broker := range o.URLs() {
		r.Arguments = append(r.Arguments, "--broker", broker)
	}
	o.must(r.Start())
	o.t.Cleanup(r.Kill)
	return r
}

func (o *oneRobot) expectStates(want ...string) {
	o.t.Helper()
	if diff := cmp.Diff(want, o.reported("true", "false")); diff != "" {
		o.t.Errorf("states (-want +got):\n%s", diff)
	}
}

// A client and its robot lose the same broker. The next broker has never seen the robot.
func TestReconcileAfterSharedBrokerDies(t *testing.T) {
	o := startOneRobot(t, processes.Config{Brokers: 2})
	watch := exec.Command("callboard", "watch", benchtest.Near, "--trigger", "change", "--client", "c", "--broker", o.URLs()[0], "--broker", o.URLs()[1])
	output, err := watch.StdoutPipe()
	o.must(err)
	watch.Stderr = watch.Stdout
	o.must(watch.Start())
	defer watch.Wait()
	defer watch.Process.Kill()
	go func() {
		for lines := bufio.NewScanner(output); lines.Scan(); {
			if fields := strings.Fields(lines.Text()); strings.HasPrefix(lines.Text(), "r0 laser:0 ") {
				o.report(fields[3])
			} else {
				o.report(lines.Text())
			}
		}
	}()
	o.publishUntil("true", 1)
	ups := len(o.reported("robot r0 is up"))
	o.must(o.Brokers()[0].Kill())
	o.await("robot r0 is away")
	o.await("false")
	o.must(o.Brokers()[0].Start(o.ctx))
	o.publishUntil("true", 2)
	o.publishUntil("robot r0 is up", ups+1)
	o.expectStates("true", "false", "true")
	if got := o.reported("is away", "violated"); len(got) != 1 {
		t.Errorf("watch reported %q, expected one away", got)
	}
}

// A killed relay recovers its belief from the stream.
func TestReconcileRelay(t *testing.T) {
	o := startOneRobot(t, processes.Config{Brokers: 2})
	relay := o.relay("--trigger", "change")
	o.publishUntil("true", 1)
	relay.Kill()
	o.must(o.Brokers()[0].Kill())
	o.must(relay.Start())
	o.await("away")
	o.await("false")
	relay.Kill()
	o.must(o.Brokers()[0].Start(o.ctx))
	o.must(relay.Start())
	o.publishUntil("true", 2)
	o.expectStates("true", "false", "true")
}

// A state turns false among the notifications that overflow an inbox.
func TestReconcileAfterGap(t *testing.T) {
	o := startOneRobot(t, processes.Config{Brokers: 1, Inbox: processes.Inbox{Count: 50}})
	observer := o.observer()
	config := callboard.Config{Brokers: o.URLs(), Client: "c", Handle: func(e callboard.Event) {
		switch e := e.(type) {
		case *callboard.Gap:
			o.report("gap")
		case *callboard.Notification:
			for _, m := range e.Subscriptions {
				if m.State != nil {
					o.report(*m.State)
				}
			}
			o.report("reading", e.Time)
		}
	}}
	c, err := callboard.Dial(o.ctx, config)
	o.must(err)
	defer c.Close()
	early := fmt.Sprint("laser.time < ", o.Robots.Given(0)+10)
	for _, s := range []callboard.Subscription{{ID: "all", Condition: "true"}, {ID: "early", Condition: early, Trigger: protocol.TriggerChange}} {
		_, err := c.Subscribe(o.ctx, s)
		o.must(err)
	}
	o.await("true")
	c.Close()
	o.publish(observer, 200)
	config.Resume = new(c.State())
	c, err = callboard.Dial(o.ctx, config)
	o.must(err)
	defer c.Close()
	o.await("gap")
	o.await("false")
	o.await(fmt.Sprint("reading ", o.Robots.Given(0)))
	o.expectStates("true", "false")
}

// expectOutageInOrder disconnects the robot while the client under test has a backlog
// larger than its window. Away and up must appear where the readings are missing.
func (o *oneRobot) expectOutageInOrder(pause, resume func()) {
	observer := o.observer()
	o.publishUntil("reading", 1)
	pause()
	o.publish(observer, 1200)
	last := fmt.Sprint("reading ", o.Robots.Given(0))
	o.Player(0).Cut()
	commandtest.WaitFor(o.ctx, o.t, "the robot is away", func() bool { return observer.State(0) == protocol.RobotAway })
	o.Player(0).Heal()
	commandtest.WaitFor(o.ctx, o.t, "the robot is up", func() bool { return observer.State(0) == protocol.RobotUp })
	o.publish(observer, 1)
	next := fmt.Sprint("reading ", o.Robots.Given(0))
	resume()
	o.await(next)
	lines := o.reported()
	if diff := cmp.Diff([]string{last, "away", "up", next}, lines[max(0, len(lines)-4):]); diff != "" {
		o.t.Errorf("the end of the backlog (-want +got):\n%s", diff)
	}
}

func TestOutageOrderInRelay(t *testing.T) {
	o := startOneRobot(t, processes.Config{Brokers: 1, PlayerLinks: true})
	relay := o.relay()
	o.expectOutageInOrder(relay.Kill, func() { o.must(relay.Start()) })
}

func TestOutageOrderInRecording(t *testing.T) {
	o := startOneRobot(t, processes.Config{Brokers: 2, PlayerLinks: true})
	c, err := callboard.Dial(o.ctx, callboard.Config{Brokers: o.URLs()[1:]})
	o.must(err)
	defer c.Close()
	var disk sync.Mutex // locked while it stalls
	source := commandtest.SourceOf(brokerfeed.NewFeed(c, brokerfeed.Subscriptions("run.log", nil, nil), slog.New(slog.DiscardHandler)))
	go source(o.ctx, func(r *recording.Record) {
		disk.Lock()
		defer disk.Unlock()
		switch r.Kind {
		case recording.Data:
			o.report("reading", r.Header.Timestamp)
		case recording.Down:
			o.report("away")
		case recording.Up:
			o.report("up")
		}
	})
	o.expectOutageInOrder(disk.Lock, disk.Unlock)
}

// A client of a broker without tokens cannot authenticate, but its belief may be large.
func TestReconcileLargeBelief(t *testing.T) {
	o := startOneRobot(t, processes.Config{Brokers: 1})
	c, err := callboard.Dial(o.ctx, callboard.Config{Brokers: o.URLs(), Client: "c"})
	o.must(err)
	c.Close()
	state := c.State()
	for i := range protocol.MaxFirst / 8 {
		state.Belief.Robots[processes.RobotName(i)] = "b1.1"
	}
	c, err = callboard.Dial(o.ctx, callboard.Config{Brokers: o.URLs(), Resume: &state})
	o.must(err)
	c.Close()
}
