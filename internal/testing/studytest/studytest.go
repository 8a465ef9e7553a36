// Package studytest generates recordings of several trials, with the faults that real ones have.
package studytest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"callboard/bridge/recording"
	"callboard/player"
	"callboard/player/iface"
)

// Config describes a recording of robots r0, r1 and so on. Each has a base and a laser, which send at 10 Hz.
type Config struct {
	Seed          uint64
	Worlds        int // each has two robots
	Steps         int
	StepsPerTrial int     // a reset follows them; 0: none does
	Faults        float64 // the chance of a random fault, reset or restart in each step
	HasArrivals   bool
}

type world struct {
	tenths int // its clock
	mark   uint32
	robots []*robot
}

type robot struct {
	devices     []*player.Device // the base, and the laser
	x, speed    float64
	isDown      bool
	silentUntil int // the step in which its laser returns
}

type generator struct {
	Config
	random *rand.Rand
	writer *recording.MCAPWriter
	step   int
}

// MCAP returns the file, in chunks of 1 s.
func MCAP(c Config) []byte {
	var out bytes.Buffer
	writer, err := recording.NewMCAPWriter(recording.MCAPConfig{W: &out, Plain: true, Now: func() time.Time { return time.Unix(1e9, 0) }})
	must(err)
	g := &generator{Config: c, random: rand.New(rand.NewPCG(c.Seed, 0)), writer: writer}
	var worlds []*world
	for i := range c.Worlds {
		worlds = append(worlds, g.newWorld(i))
	}
	for g.step = 1; g.step <= c.Steps; g.step++ {
		for _, w := range worlds {
			g.disturb(w)
			g.advance(w)
		}
		if g.step%10 == 0 {
			must(writer.Flush())
		}
	}
	must(writer.Close())
	return out.Bytes()
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func (g *generator) newWorld(number int) *world {
	w := &world{}
	for i := 2 * number; i < 2*number+2; i++ {
		r := &robot{speed: float64(g.random.IntN(2)) * g.random.Float64()}
		for _, interf := range []player.Interface{player.InterfacePosition2D, player.InterfaceLaser} {
			addr := player.Addr{Robot: uint32(6665 + i), Interf: interf}
			r.devices = append(r.devices, &player.Device{Addr: addr, Robot: fmt.Sprint("r", i), World: fmt.Sprint("w", number)})
		}
		w.robots = append(w.robots, r)
		g.write(r, recording.Record{Kind: recording.Up, Devices: r.devices})
	}
	return w
}

func (g *generator) write(r *robot, rec recording.Record) {
	rec.Robot = r.devices[0].Robot
	rec.World = r.devices[0].World
	if g.HasArrivals {
		rec.Logged = time.Unix(1e9, int64(g.step)*1e8)
	}
	must(g.writer.Write(&rec))
}

func (g *generator) disturb(w *world) {
	if g.StepsPerTrial > 0 && g.step > 1 && (g.step-1)%g.StepsPerTrial == 0 {
		g.reset(w)
	}
	if g.random.Float64() >= g.Faults {
		return
	}
	switch r := w.robots[g.random.IntN(len(w.robots))]; g.random.IntN(5) {
	case 0:
		g.reset(w)
	case 1:
		w.tenths = 0
	case 2:
		r.silentUntil = g.step + g.random.IntN(50)
	case 3:
		g.write(r, recording.Record{Kind: recording.Lost, Count: 1})
	case 4:
		r.isDown = !r.isDown
		if r.isDown {
			g.write(r, recording.Record{Kind: recording.Down})
		} else {
			g.write(r, recording.Record{Kind: recording.Up, Devices: r.devices})
		}
	}
}

func (g *generator) reset(w *world) {
	w.mark++
	for _, r := range w.robots {
		r.x = 0
		for i, d := range r.devices {
			r.devices[i] = new(*d)
			r.devices[i].Annotation.Trial = w.mark
			if !r.isDown {
				g.write(r, recording.Record{Kind: recording.Known, Device: r.devices[i]})
			}
		}
	}
}

func (g *generator) advance(w *world) {
	w.tenths++
	for _, r := range w.robots {
		if g.random.IntN(20) == 0 {
			r.speed = float64(g.random.IntN(11)) / 10
		}
		r.x += r.speed / 10
		if r.isDown {
			continue
		}
		g.send(w, r, r.devices[0], iface.DataPosition2DState, &iface.Position2DData{Pos: iface.Pose2D{Px: r.x}, Vel: iface.Pose2D{Px: r.speed}})
		if g.step >= r.silentUntil {
			ranges := []float32{8 * g.random.Float32(), 8 * g.random.Float32(), 8 * g.random.Float32()}
			g.send(w, r, r.devices[1], iface.DataLaserScan, &iface.LaserData{MinAngle: -0.1, MaxAngle: 0.1, Resolution: 0.1, MaxRange: 8, Ranges: ranges})
		}
	}
}

func (g *generator) send(w *world, r *robot, d *player.Device, subtype uint8, payload any) {
	header := player.Header{Addr: d.Addr, Type: player.Data, Subtype: subtype, Timestamp: float64(w.tenths) / 10}
	g.write(r, recording.Record{Kind: recording.Data, Device: d, Header: header, Payload: payload})
}

// WithoutIndex returns the same file, but readers do not recognize its stored index.
func WithoutIndex(file []byte) []byte {
	return bytes.ReplaceAll(file, []byte(`{"version":`), []byte(`{"ignored":`))
}

// CountingReader counts the bytes that are read of a file. It is safe for concurrent use.
type CountingReader struct {
	*bytes.Reader
	Count atomic.Int64
}

// ReadAt implements io.ReaderAt.
func (r *CountingReader) ReadAt(b []byte, offset int64) (int, error) {
	r.Count.Add(int64(len(b)))
	return r.Reader.ReadAt(b, offset)
}

// Open returns a file, and the counter of its bytes.
func Open(content []byte) (*recording.File, *CountingReader) {
	r := &CountingReader{Reader: bytes.NewReader(content)}
	f, err := recording.New(recording.Config{R: r, Size: int64(len(content)), Name: "study.mcap"})
	must(err)
	return f, r
}
