package mainjob

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"log/slog"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"callboard/bridge"
	"callboard/bridge/recording/recorder"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/commands/simcmd"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/sim/simdriver"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
)

// asked are the conditions of the round, each with other options.
var asked = []protocol.Subscription{
	{ID: "near", Condition: "laser.min < 1.0004321"},
	{ID: "turns", Condition: "laser.left < 1.2504321 and position.speed > 0.05", Trigger: "change"},
	{ID: "still", Condition: "laser.front > 0.7504321", Trigger: "rising", For: 0.4, Select: map[string]string{"x": "position.x", "front": "laser.front"}},
	{ID: "seldom", Condition: "true", Devices: []string{"position2d"}, MinInterval: 1},
}

// TestSameAnswers is the whole round: a live run is read by a broker, and
// recorded into MCAP and into a Player log at the same time. What the broker
// notified live, what a query finds in the recording, and what a broker that
// reads its replay notifies are the same, to the last digit with MCAP. The
// log has three decimals: its query and its replay are the same as each other,
// and, where no value is within them of a threshold, the same readings match.
func TestSameAnswers(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		dir := t.TempDir()
		names := []string{filepath.Join(dir, "run.mcap"), filepath.Join(dir, "run.log")}
		live := liveRun(t, names)
		if len(live) < 100 {
			t.Fatalf("the live run gave %d notifications, expected some hundreds", len(live))
		}
		found := map[string][]string{}
		for _, name := range names {
			found[name] = commandtest.Queried(t, name, asked)
			replayed := replayedRun(t, name, len(found[name]))
			if diff := cmp.Diff(found[name], replayed); diff != "" {
				t.Errorf("%s: a query (-) and a replay (+) differ:\n%s", filepath.Base(name), diff)
			}
		}
		if diff := cmp.Diff(live, found[names[0]]); diff != "" {
			t.Errorf("the live run (-) and a query of its MCAP file (+) differ:\n%s", diff)
		}
		if diff := cmp.Diff(matched(t, live), matched(t, found[names[1]])); diff != "" {
			t.Errorf("the live run (-) and a query of its log (+) match other readings:\n%s", diff)
		}
	})
}

// liveRun simulates three robots that drive about, reads them with a broker and
// records them, and returns the notifications.
func liveRun(t *testing.T, outputs []string) []string {
	t.Helper()
	env := &cmdutil.Env{Stdout: t.Output(), Stderr: t.Output(), Getenv: func(string) string { return "" }}
	file, err := cmdconfig.BundledWorld(env, 0)
	if err != nil {
		t.Fatal(err)
	}
	s, err := simcmd.NewSimulation(simcmd.SimulationConfig{
		Bind: rig.Of(t).Listen, File: file, Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler),
		Driver: simdriver.Config{Speed: 1, Wander: true, Paused: true, Seed: 7},
	})
	if err != nil {
		t.Fatal(err)
	}
	running := commandtest.InBackground(t)
	running.Run("the simulation", s.Run)
	b, gate := commandtest.GatedBroker(t, running, s.Ports.Players(""))
	events := commandtest.SubscribedTo(t, b, asked)
	close(gate)
	var recorders []*recorder.Recorder
	ends := make([]func(), len(outputs))
	for i, name := range outputs {
		var servers []recorder.Server
		for _, port := range s.Ports {
			servers = append(servers, recorder.Server{Dial: rig.Of(t).Dial, Address: port.Address, Robot: port.Robots[0]})
		}
		r, err := recorder.New(recorder.Config{Output: name, Servers: servers})
		if err != nil {
			t.Fatal(err)
		}
		recorders = append(recorders, r)
		ends[i] = running.Run("recording "+name, r.Run)
	}
	for _, r := range recorders {
		commandtest.Until(t, "the recorder is up", func() bool { return r.Status().Up == len(s.Ports) })
	}
	commandtest.Until(t, "the broker reads all robots", func() bool { return robotsUp(t, b) == len(s.Ports) })
	const rounds, steps = 15, 20
	drive(t, s, rounds, steps)
	published := uint64(0)
	for _, port := range s.Ports {
		published += port.Server.Stats().Published
	}
	for i, r := range recorders {
		commandtest.Until(t, "all is recorded", func() bool { return r.Status().Messages == published })
		ends[i]()
	}
	return commandtest.Notifications(t, events, len(commandtest.Queried(t, outputs[0], asked)))
}

// drive lets the simulation make steps, in rounds that no client's queue is too
// short for.
func drive(t *testing.T, s *simcmd.Simulation, rounds, steps int) {
	t.Helper()
	up := make(chan struct{})
	c, err := client.New(client.Config{Dial: rig.Of(t).Dial, Address: s.Ports[0].Address, Open: func(player.Addr) bool { return false }, Handler: waiting{up: up}})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), commandtest.RoundPatience)
	done := make(chan struct{})
	go func() { defer close(done); c.Run(ctx) }()
	defer func() { cancel(); <-done }()
	<-up
	for range rounds {
		step := &iface.SimulationPropertyReq{Prop: iface.CString("step"), Value: binary.LittleEndian.AppendUint32(nil, uint32(steps))}
		if err := c.Request(ctx, player.Addr{Interf: player.InterfaceSimulation}, iface.ReqSimulationSetProperty, step, nil); err != nil {
			t.Fatal(err)
		}
	}
}

// waiting is a client's handler that tells when the session stands.
type waiting struct{ up chan struct{} }

func (w waiting) Up([]client.Device) { close(w.up) }

func (w waiting) Changed(client.Device) {}

func (w waiting) Message(player.Header, any) {}

func (w waiting) Round() {}

func (w waiting) Overflow(uint64) {}

func (w waiting) Down(error) {}

// replayedRun replays a recording as fast as possible into a broker, and returns
// the n notifications.
func replayedRun(t *testing.T, name string, n int) []string {
	t.Helper()
	return commandtest.ReplayedFor(t, name, asked, n)
}

// matched returns which readings lines are of, and by which condition, with the
// time in ms.
func matched(t *testing.T, lines []string) []string {
	t.Helper()
	var out []string
	for _, line := range lines {
		id, text, _ := strings.Cut(line, " ")
		var n struct {
			Robot, Device string
			Time          float64
			State         *bool
		}
		if err := json.Unmarshal([]byte(text), &n); err != nil {
			t.Fatal(err)
		}
		state := ""
		if n.State != nil {
			state = fmt.Sprint(*n.State)
		}
		out = append(out, fmt.Sprintf("%s %s %s %.0f %s", id, n.Robot, n.Device, math.Round(1000*n.Time), state))
	}
	slices.Sort(out)
	return out
}

func robotsUp(t *testing.T, b *bridge.Bridge) int {
	t.Helper()
	answer, err := rig.Of(t).HTTP().Get(b.URL() + "/api/robots")
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	var all []struct{ State string }
	if err := json.NewDecoder(answer.Body).Decode(&all); err != nil {
		t.Fatal(err)
	}
	n := 0
	for _, r := range all {
		if r.State == protocol.RobotUp {
			n++
		}
	}
	return n
}
