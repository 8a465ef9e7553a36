package brokertest

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	callboard "callboard/clients/go"
	"callboard/internal/metric/metrictest"
	"callboard/internal/testing/rig"
)

// StartAs runs a broker until the test ends, whose configuration it completes.
func StartAs(t *testing.T, with bridge.Config) *bridge.Bridge {
	t.Helper()
	with.Config.Complete()
	if err := with.Config.Validate().Err(); err != nil {
		t.Fatal(err)
	}
	b, err := rig.Of(t).NewBridge(with)
	if err != nil {
		t.Fatal(err)
	}
	rig.Of(t).Go(b.Run)
	return b
}

func Attach(t *testing.T, b *bridge.Bridge) *callboard.Client {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	c, err := rig.Of(t).Connect(ctx, callboard.Config{Brokers: []string{b.WebSocketURL()}, Logger: slog.New(slog.NewTextHandler(t.Output(), nil))})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// Next waits for a notification.
func Next(t *testing.T, c *callboard.Client) *callboard.Notification {
	t.Helper()
	deadline := time.After(10 * time.Second)
	for {
		select {
		case e, ok := <-c.Events():
			if !ok {
				t.Fatalf("the client ended: %v", c.Err())
			}
			switch e := e.(type) {
			case *callboard.Notification:
				return e
			case *callboard.Gap, *callboard.Fault, *callboard.Failure:
				t.Fatalf("unexpected %T %+v", e, e)
			}
		case <-deadline:
			t.Fatal("no more notifications came")
		}
	}
}

// heap is the live memory.
func heap() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// SettledHeap is the live memory once what was left behind is gone: pools, and
// what timers of a broker that has ended still hold.
func SettledHeap() uint64 {
	last := heap()
	for range 20 {
		time.Sleep(50 * time.Millisecond)
		now := heap()
		if now > last-last/200 {
			return min(now, last)
		}
		last = now
	}
	return last
}

func Scrape(t *testing.T, b *bridge.Bridge) []metrictest.Family {
	t.Helper()
	response, err := rig.Of(t).HTTP().Get(b.URL() + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	families, err := metrictest.Parse(string(text))
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	return families
}

// Sum adds up all samples of a name.
func Sum(families []metrictest.Family, name string) (n float64) {
	for _, f := range families {
		for _, s := range f.Samples {
			if s.Name == name {
				n += s.Value
			}
		}
	}
	return n
}

// Row runs brokers b1…bn in a row, the registry on b1. Each is told of its
// neighbours; robots says which broker reads which Player servers.
func Row(t *testing.T, n int, robots map[int]config.Player) []*bridge.Bridge {
	t.Helper()
	links := make([]string, n)
	for i := range links {
		links[i] = rig.Of(t).FreeAddress()
	}
	brokers := make([]*bridge.Bridge, n)
	for i := range brokers {
		c := config.Default()
		c.Broker.ID, c.Broker.Listen, c.Broker.Links, c.Broker.Data = fmt.Sprint("b", i+1), "127.0.0.1:0", links[i], t.TempDir()
		c.Broker.Heartbeat = 0.2
		c.Registry.Broker = "b1"
		for _, j := range []int{i - 1, i + 1} {
			if j >= 0 && j < n {
				// the first link is compressed, the second only one side asks for
				c.Neighbours = append(c.Neighbours, config.Neighbour{ID: fmt.Sprint("b", j+1), Address: links[j], Compress: min(i, j) == 0 || i < j && i == 1})
			}
		}
		if p, ok := robots[i]; ok {
			c.Players = []config.Player{p}
		}
		brokers[i] = StartAs(t, bridge.Config{Config: c})
	}
	return brokers
}

// Notified waits for a notification.
func Notified(t *testing.T, c *callboard.Client) *callboard.Notification {
	t.Helper()
	for deadline := time.After(Patience); ; {
		select {
		case e := <-c.Events():
			if n, ok := e.(*callboard.Notification); ok {
				return n
			}
		case <-deadline:
			t.Fatal("no notification came")
		}
	}
}

// FleetFile writes the configuration of a broker that reads the robots r0, r1, …
func FleetFile(b *testing.B, addresses ...string) string {
	b.Helper()
	dir := b.TempDir()
	text := "[broker]\nid = \"bench\"\nlisten = \"127.0.0.1:0\"\ndata = \"data\"\n"
	for i, address := range addresses {
		text += fmt.Sprintf("[[player]]\naddress = %q\nrobot = \"r%d\"\n", address, i)
	}
	file := filepath.Join(dir, "callboard.toml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		b.Fatal(err)
	}
	return file
}
