package clip_test

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"runtime"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/config"
	"callboard/bridge/extensions/clip"
	"callboard/bridge/recording"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

var (
	base  = &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}, Robot: "r0"}
	laser = &player.Device{Addr: player.Addr{Interf: player.InterfaceLaser}, Robot: "r0"}
	power = &player.Device{Addr: player.Addr{Interf: player.InterfacePower}, Robot: "r0"}
)

// rig is a cutter with one rule, and the clips that it has cut.
type rig struct {
	*clip.Cutter
	t     testing.TB
	pool  *clip.Pool
	rule  *clip.Rule
	clips []*clip.Clip
}

func newRig(t testing.TB, record config.Record, memory int64, compares bool) *rig {
	r := &rig{t: t, pool: &clip.Pool{Bytes: memory}, rule: &clip.Rule{Name: "near", Record: record, Compares: compares}}
	r.Cutter = clip.New(clip.Config{Robot: "r0", Rules: []*clip.Rule{r.rule}, Pool: r.pool, Cut: func(c *clip.Clip) { r.clips = append(r.clips, c) }})
	r.Up([]*player.Device{base, power})
	return r
}

func (r *rig) send(d *player.Device, at float64, payload any) {
	if err := r.Arrive(player.Reading{Device: d, Subtype: 1, Time: at, Payload: payload}, 0); err != nil {
		r.t.Fatal(err)
	}
}

// drive sends a position every 0.1 s from one time through another. The rule rises at events.
func (r *rig) drive(from, to float64, events ...float64) {
	for step := math.Round(from * 10); step <= math.Round(to*10); step++ {
		r.send(base, step/10, &iface.Position2DData{Pos: iface.Pose2D{Px: step}})
		if len(events) > 0 && events[0] == step/10 {
			r.Rose(0)
			events = events[1:]
		}
		r.Observe(&view.Arrival{Device: base, Time: step / 10})
	}
}

// read encodes a clip and passes on the records of the file.
func read(t testing.TB, c *clip.Clip, each func(*recording.Record)) *recording.Clip {
	var b bytes.Buffer
	must := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	must(c.Encode(&b, nil))
	f, err := recording.New(recording.Config{R: bytes.NewReader(b.Bytes()), Size: int64(b.Len())})
	must(err)
	in, err := f.Reader(recording.Options{})
	must(err)
	defer in.Close()
	for rec, err := in.Next(); err != io.EOF; rec, err = in.Next() {
		must(err)
		each(rec)
	}
	described, err := f.Clip()
	must(err)
	return described
}

// summaries returns each clip's events, the stamps of each device, and its notes.
func (r *rig) summaries() (all []string) {
	for _, c := range r.clips {
		var order []string
		stamps := map[string][]float64{}
		described := read(r.t, c, func(rec *recording.Record) {
			if rec.Kind == recording.Data {
				name := rec.Robot + " " + rec.Device.Interf.String()
				if stamps[name] = append(stamps[name], rec.Header.Timestamp); len(stamps[name]) == 1 {
					order = append(order, name)
				}
			}
		})
		text := fmt.Sprint(described.Events)
		for _, name := range order {
			s := stamps[name]
			text += fmt.Sprintf(" %s %g..%g (%d)", name, s[0], s[len(s)-1], len(s))
		}
		all = append(append(all, text), described.Notes...)
	}
	return all
}

func TestWindows(t *testing.T) {
	for name, c := range map[string]struct {
		run  func(*rig)
		want []string
	}{
		"one event":          {func(r *rig) { r.drive(0, 11.2, 10) }, []string{"[10] r0 position2d 8..11 (31)"}},
		"not complete yet":   {func(r *rig) { r.drive(0, 11, 10) }, nil},
		"overlapping events": {func(r *rig) { r.drive(0, 20, 10, 11, 11.5) }, []string{"[10 11 11.5] r0 position2d 8..12.5 (46)"}},
		"beyond longest": {func(r *rig) { r.drive(0, 20, 10, 11, 12, 12.5, 13) },
			[]string{"[10 11 12] r0 position2d 8..13 (51)", "[12.5 13] r0 position2d 10.5..14 (36)"}},
		"after the end": {func(r *rig) { r.drive(0, 20, 10, 11.1) }, []string{"[10] r0 position2d 8..11 (31)", "[11.1] r0 position2d 9.1..12.1 (31)"}},
		"start-up": {func(r *rig) { r.drive(5, 20, 5.5) },
			[]string{"[5.5] r0 position2d 5..6.5 (16)", "has 0.500 of 2 s before the event: there were no earlier readings"}},
		"away": {func(r *rig) { r.drive(0, 10.3, 10); r.Down(); r.Close(clip.Finished) },
			[]string{"[10] r0 position2d 8..10.3 (24)", "has 0.300 of 1 s after the event: the robot went away"}},
		"silent": {func(r *rig) {
			r.drive(0, 10.3, 10)
			r.Known(&player.Device{Addr: base.Addr, Annotation: player.Annotation{Silent: true}})
		}, []string{"[10] r0 position2d 8..10.3 (24)", "has 0.300 of 1 s after the event: the robot fell silent"}},
		"clock reset": {func(r *rig) { r.drive(0, 10.3, 10); r.drive(0, 5, 1) }, []string{
			"[10] r0 position2d 8..10.3 (24)", "has 0.300 of 1 s after the event: the robot's clock was reset",
			"[1] r0 position2d 0..2 (21)", "has 1.000 of 2 s before the event: the robot's clock was reset",
		}},
		"jitter and NaN are no reset": {func(r *rig) {
			r.drive(0, 10.3, 10)
			r.drive(10.1, 10.1)
			r.send(base, math.NaN(), &iface.Position2DData{})
			r.drive(10.4, 12)
		}, []string{"[10] r0 position2d 8..11 (33)"}},
		"a reload keeps the buffer": {func(r *rig) { r.drive(0, 10.3, 10); r.SetRules([]*clip.Rule{r.rule}); r.drive(10.4, 15, 10.5) },
			[]string{"[10] r0 position2d 8..10.3 (24)", "has 0.300 of 1 s after the event: the rules were reloaded", "[10.5] r0 position2d 8.5..11.5 (31)"}},
		"a slow device adds its latest reading": {func(r *rig) {
			r.send(power, 0, &iface.PowerData{})
			r.drive(0, 1)
			r.send(power, 1, &iface.PowerData{})
			r.drive(1.1, 20, 10)
		}, []string{"[10] r0 power 1..1 (1) r0 position2d 8..11 (31)"}},
		"a device with its own clock": {func(r *rig) {
			for at := range 15 {
				r.drive(float64(at), float64(at))
				if r.send(power, 1000+float64(at), &iface.PowerData{}); at == 10 {
					r.Rose(0)
					r.Observe(&view.Arrival{Device: power, Time: 1010})
				}
			}
		}, []string{"[1010] r0 position2d 8..11 (4) r0 power 1008..1011 (4)"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, config.Record{Before: 2, After: 1, Longest: 5}, 1<<20, false)
			c.run(r)
			if diff := cmp.Diff(c.want, r.summaries()); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestFullBufferKeepsTheEventInTheMiddle(t *testing.T) {
	const memory = 10_000
	r := newRig(t, config.Record{Before: 60, After: 60, Longest: 120}, memory, false)
	for at := range 300 {
		if r.drive(float64(at), float64(at)+0.9, 100); r.pool.Used() > memory {
			t.Fatalf("the buffer has %d bytes at %d s", r.pool.Used(), at)
		}
	}
	var stamps []float64
	described := read(t, r.clips[0], func(rec *recording.Record) {
		if rec.Kind == recording.Data {
			stamps = append(stamps, rec.Header.Timestamp)
		}
	})
	before, after := 100-stamps[0], stamps[len(stamps)-1]-100
	const note = "has %.3f of 60 s %s the event: the buffer was full; raise limits.memory"
	if want := fmt.Sprintf(note, after, "after"); before < 4 || math.Abs(before-after) > 0.5 || len(described.Notes) != 2 || described.Notes[1] != want {
		t.Errorf("the clip has %g s before and %g s after its event, with notes %q", before, after, described.Notes)
	}
	if r.Close(clip.Finished); r.pool.Used() != 0 {
		t.Errorf("%d bytes are left", r.pool.Used())
	}
}

func TestClipHasDescriptionsCommandsAndLosses(t *testing.T) {
	r := newRig(t, config.Record{Before: 2, After: 1, Longest: 5}, 1<<20, false)
	for at := range 15 {
		d := *base
		if d.Annotation.Correction.X = float64(at); at >= 10 {
			d.Driver = "new"
		}
		if r.send(&d, float64(at), &iface.Position2DData{}); at == 10 {
			r.Rose(0)
			r.Observe(&view.Arrival{Device: &d, Time: 10})
			r.Lost(7)
		}
		if err := r.Sent(player.Header{Addr: base.Addr, Type: player.Command, Subtype: iface.CmdPosition2DVel}, &iface.Position2DCmdVel{}, 0); err != nil {
			t.Fatal(err)
		}
	}
	var got []string
	described := read(t, r.clips[0], func(rec *recording.Record) {
		switch rec.Kind {
		case recording.Data:
			got = append(got, fmt.Sprint(rec.Header.Timestamp, rec.Device.Annotation.Correction.X, rec.Device.Driver))
		case recording.Lost, recording.Up:
			got = append(got, fmt.Sprint(rec.Kind, rec.Count, len(rec.Devices)))
		}
	})
	if diff := cmp.Diff([]string{"up 0 2", "8 8", "9 9", "10 10new", "lost 7 0", "11 11new"}, got); diff != "" || described.Commands != 5 {
		t.Errorf("%d commands, want 4 and the one in force at the start; %s", described.Commands, diff)
	}
}

func TestLateTicksGiveTheOthersPoses(t *testing.T) {
	r := newRig(t, config.Record{Before: 2, After: 1, Longest: 5}, 1<<20, true)
	r.drive(0, 30)
	for step := range int64(300) {
		poses := []proximity.Pose{{Robot: "r0"}, {Robot: "r1", X: 1}}
		if step > 105 {
			poses = poses[:1]
		}
		f := proximity.NewFrame(step*1e5, poses, nil, false)
		f.Unplaced = []string{"r2"}
		nearest := view.NewNearest(f, 0)
		if step == 100 || step == 108 {
			r.Rose(0)
		}
		r.Observe(&view.Arrival{Kind: view.KindNearest, Time: float64(step) / 10, Now: view.State{Nearest: &nearest}})
	}
	want := []string{"[10 10.8] r0 position2d 8..11.8 (39) r1 position2d 8..10.5 (26)", "lacks poses of robots that could not be placed: r2"}
	if diff := cmp.Diff(want, r.summaries()); diff != "" {
		t.Error(diff)
	}
}

func liveHeap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// overhead fills the buffers of 100 robots at 10 Hz, and returns their heap per byte of the
// Player messages that they hold, and per byte of those of the 10 s that the rule asks for.
func overhead(t testing.TB, ranges int) (held, asked float64) {
	const robots, steps = 100, 10*11 + 2 // a buffer has 1 s more than the rule asks for
	position, scan := &iface.Position2DData{}, &iface.LaserData{Ranges: make([]float32, ranges)}
	step, _ := iface.AppendMessage(nil, player.Header{}, position)
	if ranges > 0 {
		step, _ = iface.AppendMessage(step, player.Header{}, scan)
	}
	before, all := liveHeap(), make([]*rig, robots)
	for i := range all {
		all[i] = newRig(t, config.Record{Before: 10}, 1<<30, false)
		for n := range 600 + i {
			if all[i].send(base, float64(n)/10, position); ranges > 0 {
				all[i].send(laser, float64(n)/10, scan)
			}
		}
	}
	perStep := float64(liveHeap()-before) / float64(robots*len(step))
	runtime.KeepAlive(all)
	return perStep / steps, perStep / 101
}

func TestBufferOverhead(t *testing.T) {
	if held, _ := overhead(t, 180); held > 1.2 {
		t.Errorf("buffers take %.2f times the bytes that they hold, want at most 1.2", held)
	}
}

func BenchmarkBufferOverhead(b *testing.B) {
	for _, ranges := range []int{0, 180, 361, 1081} {
		b.Run(fmt.Sprint("ranges=", ranges), func(b *testing.B) {
			for b.Loop() {
				held, asked := overhead(b, ranges)
				b.ReportMetric(held, "heap/held")
				b.ReportMetric(asked, "heap/asked")
			}
		})
	}
}

func BenchmarkArrive(b *testing.B) {
	r, at := newRig(b, config.Record{Before: 10}, 1<<30, false), 0.0
	body := make([]byte, 361*4+32)
	for b.Loop() {
		if at += 0.1; r.Arrive(player.Reading{Device: laser, Time: at, Body: body}, 0) != nil {
			b.Fatal("refused")
		}
	}
}
