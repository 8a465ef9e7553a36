package commandtest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/recording/replay"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/commands/recordingcmd"
	"callboard/cmd/callboard/internal/program"
	"callboard/cmd/callboard/internal/scenarios/worldmap"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

// RoundPatience is how long anything may take.
const RoundPatience = 60 * time.Second

func ReplayedFor(t *testing.T, name string, asked []protocol.Subscription, n int) []string {
	t.Helper()
	env := &cmdutil.Env{Stdout: t.Output(), Stderr: t.Output(), Getenv: func(string) string { return "" }}
	sources, err := recordingcmd.OpenRuns(t.Context(), env, []string{name}, cmdconfig.BagSettings{}, "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { recordingcmd.CloseRuns(sources) })
	r, err := replay.New(replay.Config{Sources: sources})
	if err != nil {
		t.Fatal(err)
	}
	servers, err := recordingcmd.ReplayServers(rig.Of(t).Listen, r, worldmap.Recorded(sources, slog.New(slog.DiscardHandler)), "127.0.0.1:0", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	running := InBackground(t)
	running.Run("the replay", func(ctx context.Context) error { return servers.Run(ctx, r) })
	var players []config.Player
	for _, port := range servers {
		players = append(players, config.Player{Address: port.Address, Robot: port.Robots[0]})
	}
	b, gate := GatedBroker(t, running, players)
	events := SubscribedTo(t, b, asked)
	close(gate)
	Until(t, "the replay ends", func() bool { return r.Progress().Ended })
	return Notifications(t, events, n)
}

// Queried returns what callboard query finds.
func Queried(t *testing.T, name string, asked []protocol.Subscription) []string {
	t.Helper()
	var out bytes.Buffer
	env := &cmdutil.Env{Stdout: &out, Stderr: t.Output(), Getenv: os.Getenv}
	var all []string
	for _, s := range asked {
		out.Reset()
		args := []string{"query", name, s.Condition, "--json"}
		for flag, value := range map[string]string{"trigger": s.Trigger, "for": fmt.Sprint(s.For), "min-interval": fmt.Sprint(s.MinInterval)} {
			if value != "" && value != "0" {
				args = append(args, "--"+flag, value)
			}
		}
		for name, text := range s.Select {
			args = append(args, "--select", name+"="+text)
		}
		for _, d := range s.Devices {
			args = append(args, "--device", d)
		}
		if code := program.Run(t.Context(), env, args); code != 0 {
			t.Fatalf("%v ended with %d", args, code)
		}
		for line := range strings.Lines(out.String()) {
			var n protocol.Notify
			if err := json.Unmarshal([]byte(line), &n); err != nil {
				t.Fatal(err)
			}
			all = append(all, spread(t, n, s.ID)...)
		}
	}
	slices.Sort(all)
	return all
}

// spread returns a line for each subscription that a notification is of, without
// its number: with the reading, or what was selected of it.
func spread(t *testing.T, n protocol.Notify, id string) []string {
	t.Helper()
	var out []string
	for _, m := range n.Subscriptions {
		line := map[string]any{"robot": n.Robot, "device": fmt.Sprint(n.Interface, ":", n.Index), "time": n.Time, "state": m.State, "values": m.Values}
		if m.Values == nil {
			line["reading"] = n.Reading
		}
		text, err := json.Marshal(line)
		if err != nil {
			t.Fatal(err)
		}
		if id != "" {
			m.ID = id
		}
		out = append(out, m.ID+" "+string(text))
	}
	return out
}

// background runs things until the test ends.
type background struct {
	t   *testing.T
	ctx context.Context
	wg  sync.WaitGroup
}

func InBackground(t *testing.T) *background {
	ctx, cancel := context.WithCancel(context.Background())
	b := &background{t: t, ctx: ctx}
	t.Cleanup(func() { cancel(); b.wg.Wait() })
	return b
}

// Run runs something until the test ends or end is called, which waits for it.
func (b *background) Run(what string, f func(context.Context) error) (end func()) {
	ctx, cancel := context.WithCancel(b.ctx)
	done := make(chan struct{})
	b.wg.Go(func() {
		defer close(done)
		if err := f(ctx); err != nil && ctx.Err() == nil {
			b.t.Errorf("%s: %v", what, err)
		}
	})
	return func() { cancel(); <-done }
}

// GatedBroker is a broker that connects to its Player servers once the gate is
// closed: after the subscriptions.
func GatedBroker(t *testing.T, running *background, players []config.Player) (*bridge.Bridge, chan struct{}) {
	t.Helper()
	c := config.Default()
	c.Broker.ID, c.Broker.Listen, c.Broker.Data = "b1", "127.0.0.1:0", t.TempDir()
	c.Players = players
	c.Complete()
	if err := c.Validate().Err(); err != nil {
		t.Fatal(err)
	}
	gate := make(chan struct{})
	b, err := rig.Of(t).NewBridge(bridge.Config{Config: c, Dial: func(ctx context.Context, address string) (net.Conn, error) {
		select {
		case <-gate:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		return rig.Of(t).Dial(ctx, address)
	}})
	if err != nil {
		t.Fatal(err)
	}
	running.Run("the broker", b.Run)
	return b, gate
}

// SubscribedTo subscribes to all that is asked.
func SubscribedTo(t *testing.T, b *bridge.Bridge, asked []protocol.Subscription) *callboard.Client {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), RoundPatience)
	defer cancel()
	c, err := rig.Of(t).Connect(ctx, callboard.Config{Brokers: []string{b.WebSocketURL()}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	for _, s := range asked {
		if _, err := c.Subscribe(ctx, s); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// Notifications takes notifications until there are n lines of them.
func Notifications(t *testing.T, c *callboard.Client, n int) []string {
	t.Helper()
	deadline := time.After(RoundPatience)
	var all []string
	for len(all) < n {
		select {
		case e := <-c.Events():
			switch e := e.(type) {
			case *callboard.Notification:
				all = append(all, spread(t, e.Notify, "")...)
			case *callboard.Gap, *callboard.Fault, *callboard.Failure:
				t.Fatalf("unexpected %T %+v", e, e)
			}
		case <-deadline:
			t.Errorf("%d notifications came, expected %d", len(all), n)
			n = 0
		}
	}
	slices.Sort(all)
	return all
}

func Until(t *testing.T, what string, ok func() bool) {
	t.Helper()
	rig.Of(t).Until(what, ok)
}
