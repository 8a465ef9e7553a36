package replay_test

import (
	"bytes"
	"errors"
	"net"
	"runtime"
	"sync"
	"testing"
	"time"

	"callboard/bridge/recording"
	"callboard/bridge/recording/replay"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/player/server"
)

// driftAt is the correction at a whole second. It changes every other second.
func driftAt(second int) player.Transform { return player.Transform{X: float64(second/2) / 3} }

// driftingRun records a Stage robot from second 0 to 9, after which it is silent.
func driftingRun(t *testing.T, name string) replay.Source {
	var out bytes.Buffer
	var w recording.Writer
	var err error
	if name == "run.log" {
		w, err = recording.NewLogWriter(&out)
	} else {
		w, err = recording.NewMCAPWriter(recording.MCAPConfig{W: &out})
	}
	write := func(r recording.Record) {
		r.Robot, r.Logged = "r", time.Unix(1, 0)
		err = errors.Join(err, w.Write(&r))
	}
	d := &player.Device{Addr: player.Addr{Robot: 6665, Interf: player.InterfacePosition2D}, Robot: "r", Driver: "stage", Geometry: &player.Geometry{}}
	annotate := func(a player.Annotation) {
		if next := *d; a != d.Annotation {
			next.Annotation, d = a, &next
			write(recording.Record{Kind: recording.Known, Device: d})
		}
	}
	write(recording.Record{Kind: recording.Up, Devices: []*player.Device{d}})
	for second := range 10 {
		annotate(player.Annotation{Correction: driftAt(second)})
		h := player.Header{Addr: d.Addr, Type: player.Data, Subtype: iface.DataPosition2DState, Timestamp: float64(second)}
		write(recording.Record{Kind: recording.Data, Device: d, Header: h, Payload: &iface.Position2DData{}})
	}
	annotate(player.Annotation{Silent: true})
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	if n := bytes.Count(out.Bytes(), []byte("position2d 00 004 001")); name == "run.log" && n != 1 {
		t.Errorf("the log has %d geometry lines, want 1", n)
	}
	return source(t, name, out.Bytes())
}

// driftChecker checks the annotation of each reading of driftingRun.
type driftChecker struct {
	reader
	annotation player.Annotation
	readings   int
	passes     chan int // the number of readings before each silence
}

func (c *driftChecker) Up(d []client.Device) { c.Changed(d[0]) }
func (c *driftChecker) Overflow(uint64)      {}

func (c *driftChecker) Changed(d client.Device) {
	if c.annotation = d.Annotation; d.Annotation.Silent {
		select {
		case c.passes <- c.readings:
		default:
		}
		c.readings = 0
	}
}

func (c *driftChecker) Message(h player.Header, _ any) {
	c.readings++
	if want := (player.Annotation{Simulated: true, Correction: driftAt(int(h.Timestamp))}); c.annotation != want {
		c.t.Errorf("at %v s: got %+v, want %+v", h.Timestamp, c.annotation, want)
	}
}

func (c *driftChecker) expectPass(want int) {
	c.t.Helper()
	select {
	case got := <-c.passes:
		if got != want {
			c.t.Errorf("got %d readings, want %d", got, want)
		}
	case <-time.After(20 * time.Second):
		c.t.Fatal("the device did not fall silent")
	}
}

func replayDrift(t *testing.T, name string, cfg replay.Config) (*replay.Replay, *driftChecker) {
	cfg.Sources = []replay.Source{driftingRun(t, name)}
	r, err := replay.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s, err := server.New(server.Config{Listener: l, Drivers: []server.Driver{r.Ports()[0]}})
	if err != nil {
		t.Fatal(err)
	}
	c := &driftChecker{reader: reader{t: t}, passes: make(chan int, 2)}
	if c.client, err = client.New(client.Config{Address: l.Addr().String(), Annotations: true, Handler: c}); err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { s.Run(t.Context()) })
	running.Go(func() { r.Run(t.Context()) })
	running.Go(func() { c.client.Run(t.Context()) })
	return r, c
}

func TestRecordedAnnotations(t *testing.T) {
	for _, name := range []string{"run.log", "run.mcap"} {
		t.Run(name, func(t *testing.T) {
			r, c := replayDrift(t, name, replay.Config{})
			c.expectPass(10)
			resume := func(jump func()) {
				for c.state() != 0 { // the replay pauses just after its last event
					runtime.Gosched()
				}
				jump()
				c.play(1)
			}
			resume(func() { r.Seek(7 * time.Second) })
			c.expectPass(3)
			resume(c.rewind)
			c.expectPass(10)

			_, c = replayDrift(t, name, replay.Config{Loop: true, From: replay.Point{Set: true, Seconds: 5}})
			c.expectPass(5)
			c.expectPass(5)
		})
	}
}
