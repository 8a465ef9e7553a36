//go:build unix

package lockstep

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	callboard "callboard/clients/go"
	"callboard/internal/testing/systemtest"
	"callboard/player"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"
)

// TestMain doubles as the controller that LOCKSTEP_ROLE names.
func TestMain(m *testing.M) {
	switch role := os.Getenv("LOCKSTEP_ROLE"); role {
	case "":
		os.Exit(m.Run())
	case "parent":
		_ = run(context.Background(), Config{Command: os.Args[1]})
	default:
		control(role)
	}
}

func as(role string) string { return fmt.Sprintf("LOCKSTEP_ROLE=%s '%s'", role, os.Args[0]) }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func control(role string) {
	ctx := context.Background()
	c := must(callboard.Dial(ctx, callboard.Config{CBOR: role == "cbor"}))
	defer c.Close()
	if calls := scripts[role]; calls != nil {
		calls(script{c, ctx})
		return
	}
	if role == "idle" {
		<-c.Done()
	}
	if role == "late" { // its command starts a paced world
		must(c.Command(ctx, callboard.Command{Robot: "r0", Name: "stop"}))
		for step, err := range c.Steps(ctx) {
			fmt.Println(must(step, err).Number, step.Time > 0.1)
		}
		return
	}
	if role == "across" {
		must(c.Subscribe(ctx, callboard.Subscription{ID: "x", Condition: "pose.x > -9", Select: map[string]string{"n": "neighbours(1)"}}))
		for step, err := range c.Steps(ctx) {
			fmt.Print(len(must(step, err).Notifications))
		}
		return
	}
	s := must(c.Subscribe(ctx, callboard.Subscription{ID: "x", Condition: "pose.x > -9", Select: map[string]string{"cm": "int(pose.x * 100 + 0.5)"}}))
	fmt.Println(os.Getenv("CALLBOARD_SEED"), s.Robots, strings.Contains(string(must(c.List(ctx, "robots"))), `"robot":"r0"`))
	for step, err := range c.Steps(ctx) {
		for _, n := range must(step, err).Notifications {
			fmt.Println(step.Number, n.Robot, string(n.Subscriptions[0].Values))
		}
		switch {
		case role == "quit":
			return
		case role == "hang":
			<-c.Done()
		case role == "stranger":
			step.Velocity("nobody", 1, 0, 0)
		case step.Number == 1:
			step.Command(callboard.StepCommand{Robot: "r0", Name: "velocity", Args: []any{0.5, 0, 0, 0.2}})
		case step.Number == 5:
			must(c.Command(ctx, callboard.Command{Robot: "r0", Name: "set_pose", Args: []any{2, 0, 0}}))
		case step.Number == 6:
			must(c.Update(ctx, callboard.Update{ID: "x", Select: &map[string]string{"m": "pose.x"}}))
		case step.Number == 7:
			must(0, c.Unsubscribe(ctx, "x"))
		}
	}
}

type receiver struct{ c *Controller }

func (r receiver) Changed(_ int, d *player.Device) { r.c.Changed(d) }
func (r receiver) Arrive(_ int, m player.Reading)  { r.c.Arrive(m) }

// run simulates one robot for eight steps.
func run(ctx context.Context, config Config) error {
	return runIn(ctx, config, `position(name "r0" localization "gps")`)
}

// runIn is run for the text of a world file.
func runIn(ctx context.Context, config Config, text string) error {
	file, problems := worldfile.Load(func(string) ([]byte, error) { return []byte(text), nil }, "one.world")
	world := must(sim.New(sim.Config{World: must(file, problems.First())}))
	stepper := must(simdriver.NewStepper(simdriver.Config{World: world}, "one", nil))
	config.Stepper = stepper
	c := must(Start(config))
	defer c.Close()
	for i := range 8 {
		if err := c.Await(ctx); err != nil {
			return err
		}
		stepper.Step(receiver{c})
		if config.Pace != nil {
			config.Pace.(*Pace).Stepped(time.Now())
		}
		c.Stepped(world.Time().Seconds(), i == 7)
	}
	return c.Await(ctx)
}

func TestStepBetweenTicksHasItsOwnMatch(t *testing.T) {
	var out strings.Builder
	err := runIn(t.Context(), Config{Command: as("across"), Output: &out}, `interval_sim 25 position(name "r0" localization "gps" update_interval 25)`)
	if want := "11111111"; err != nil || out.String() != want {
		t.Errorf("error %v, matches by step %s, want %s", err, out.String(), want)
	}
}

func TestMessagesTakeEffectInSimulatedTime(t *testing.T) {
	// A step reads the sensors before it moves the robots.
	const want = `42 1 true
1 r0 {"cm":0}
2 r0 {"cm":0}
3 r0 {"cm":5}
4 r0 {"cm":10}
5 r0 {"cm":10}
6 r0 {"cm":200}
7 r0 {"m":2}
`
	for _, role := range []string{"json", "cbor"} {
		var out strings.Builder
		err := run(t.Context(), Config{Command: as(role), Seed: 42, Output: &out})
		if diff := cmp.Diff(want, out.String()); err != nil || diff != "" {
			t.Errorf("%s: error %v, output (-want +got):\n%s", role, err, diff)
		}
	}
}

// descendant returns a command prefix that starts a background process, which holds a FIFO
// open. started is closed once it runs, and gone fails the test unless it ends.
func descendant(t *testing.T) (prefix string, started chan struct{}, gone func()) {
	fifo := filepath.Join(t.TempDir(), "fifo")
	must(0, syscall.Mkfifo(fifo, 0o600))
	started, ended := make(chan struct{}), make(chan struct{})
	go func() {
		f := must(os.Open(fifo))
		defer f.Close()
		must(f.Read(make([]byte, 1)))
		close(started)
		must(io.ReadAll(f))
		close(ended)
	}()
	return fmt.Sprintf("exec 3>'%s'; sleep 60 >&- 2>&- & echo >&3; ", fifo), started, func() {
		select {
		case <-ended:
		case <-time.After(10 * time.Second):
			t.Error("a process was left behind")
		}
	}
}

func TestFailures(t *testing.T) {
	systemtest.Require(t)
	for _, c := range []struct {
		command, message, stderr string
		timeout                  bool
	}{
		{"seq 100000 >&2; exit 3", "status 3 before its first step", "100000\n", false},
		{"kill -9 $$", "signal: killed", "", false},
		{"true", "without connecting", "", false},
		{as("quit"), "status 0 at 0.1 s", "", false},
		{as("stranger"), "status 2 at 0.2 s", `no robot is named "nobody"`, false},
		{as("json") + "; false", "status 1 after the last step", "", false},
		{"echo waiting >&2; wait", "did not connect", "waiting", true},
		{as("idle"), "or sleep; for an event loop, use --realtime", "", true},
		{as("hang"), "hung at 0.1 s", "", true},
		{as("json") + "; wait", "did not exit", "", true},
	} {
		t.Run(c.message, func(t *testing.T) {
			t.Parallel()
			prefix, _, gone := descendant(t)
			defer gone()
			config := Config{Command: prefix + c.command}
			if c.timeout {
				config.Timeout = 3 * time.Second
			}
			f, ok := errors.AsType[*Failure](run(t.Context(), config))
			if !ok || f.Timeout != c.timeout || !strings.Contains(f.Message, c.message) || !strings.Contains(f.Stderr, c.stderr) || len(f.Stderr) > maxStderr {
				t.Errorf("got %#v, want %+v", f, c)
			}
		})
	}
}

func TestCancelLeavesNoProcess(t *testing.T) {
	prefix, started, gone := descendant(t)
	defer gone()
	ctx, cancel := context.WithCancel(t.Context())
	go func() { <-started; cancel() }()
	if err := run(ctx, Config{Command: prefix + "wait"}); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want cancellation", err)
	}
}

func TestKilledParentLeavesNoProcess(t *testing.T) {
	systemtest.Require(t)
	prefix, started, gone := descendant(t)
	defer gone()
	parent := exec.Command(os.Args[0], as("quit")+"; "+prefix+"wait")
	parent.Env = append(os.Environ(), "LOCKSTEP_ROLE=parent")
	must(0, parent.Start())
	<-started
	must(0, parent.Process.Kill())
	_ = parent.Wait()
}

func TestRunLiveReportsTheExit(t *testing.T) {
	var out strings.Builder
	if err := RunLive(t.Context(), "echo $CALLBOARD_URL", "ws://broker/ws", &out); err != nil || out.String() != "ws://broker/ws\n" {
		t.Errorf("got error %v and output %q", err, &out)
	}
	if err := RunLive(t.Context(), "exit 3", "", &out); err == nil || err.Error() != "the controller exited with status 3" {
		t.Errorf("got %v, want status 3", err)
	}
}

func TestFirstStepOfAStartedWorldHasNumberOne(t *testing.T) {
	var out strings.Builder
	err := run(t.Context(), Config{Command: as("late"), Pace: NewPace(250 * time.Millisecond), Output: &out})
	if err != nil || !strings.HasPrefix(out.String(), "1 true\n") {
		t.Errorf("got error %v and output %q", err, &out)
	}
}
