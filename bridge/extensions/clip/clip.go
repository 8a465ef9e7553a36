package clip

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/recording"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/player/iface"
)

// Clip is a finished clip in memory. It may be passed to another goroutine.
type Clip struct {
	recording.Clip
	World string // the robot's, which the caller sets
	Bytes int    // of memory that it holds

	rule            *Rule
	from, first, to float64 // s on the robot's clock; first is the first event
	tape            *tape
	ticks           []tick
	plain           bool // without display messages
}

// Plain returns a copy that encodes to a smaller file, without display messages. Call it
// before Encode.
func (c *Clip) Plain() *Clip {
	plain := *c
	plain.plain = true
	plain.tape = c.tape.clone()
	plain.Notes = append(slices.Clone(c.Notes), "lacks the display messages for Foxglove, which would exceed keep")
	return &plain
}

// Record returns the settings of the clip's rule.
func (c *Clip) Record() config.Record { return c.rule.Record }

func unix(logged int64) time.Time {
	if logged == 0 {
		return time.Time{}
	}
	return time.UnixMicro(logged)
}

// Encode writes the clip as an MCAP file with a world and scenario, which may be nil. It
// completes Commands and Notes, and may be called once.
func (c *Clip) Encode(to io.Writer, files *recording.World) (err error) {
	w := &encoder{clip: c, others: others{clip: c, unplaced: map[string]bool{}, ports: map[string]uint32{}}}
	if c.rule.Compares {
		if files, w.others.settings, err = aligned(files); err != nil {
			return err
		}
	}
	if w.out, err = recording.NewMCAPWriter(recording.MCAPConfig{W: to, World: files, Plain: c.plain, Now: func() time.Time { return c.Written }}); err != nil {
		return err
	}
	w.writeAll()
	if names := sorting.Keys(w.others.unplaced); len(names) > 0 {
		const most = 10
		if len(names) > most {
			names = append(names[:most], fmt.Sprintf("and %d more", len(names)-most))
		}
		c.Notes = append(c.Notes, "lacks poses of robots that could not be placed: "+strings.Join(names, ", "))
	}
	return cmp.Or(w.err, w.out.Describe(&c.Clip), w.out.Close())
}

// aligned returns files whose scenario takes timestamps as they are, since the others' poses are
// on the robot's clock already. It also returns the robots' settings.
func aligned(files *recording.World) (*recording.World, map[string]config.Robot, error) {
	var s config.Scenario
	out := &recording.World{}
	for _, f := range cmp.Or(files, out).Files {
		if f.Name != recording.ScenarioFile {
			out.Files = append(out.Files, f)
			continue
		}
		stored, problems := config.ParseScenario(f.Name, f.Data)
		if s = stored; problems.Err() != nil {
			return nil, nil, problems.Err()
		}
	}
	s.Proximity.Clock = "reading"
	text, err := s.Text()
	out.Files = append(out.Files, recording.WorldFile{Name: recording.ScenarioFile, Data: text})
	return out, s.Robots, err
}

// encoder writes one clip.
type encoder struct {
	clip    *Clip
	out     *recording.MCAPWriter
	others  others
	written []*player.Device // by slot, as the file describes them; nil before the Up record
	err     error            // the first
}

func (w *encoder) writeAll() {
	c, t := w.clip, w.clip.tape
	from, to := c.from-rounding, c.to+rounding
	fresh := map[uint16]bool{} // devices with a reading between the beginning and the event
	for ahead := t.clone(); ahead.some && ahead.next.time <= c.first+maxSkew; {
		if e := ahead.pop(); e.kind == reading && e.time >= from && e.time <= c.first+rounding {
			fresh[e.slot] = true
		}
	}
	for t.some && t.next.time < from {
		t.pop()
	}
	w.begin(fresh)
	var last entry
	for t.some {
		e := t.pop()
		if e.time > to || e.time < from && e.kind == reading && fresh[e.slot] {
			continue
		}
		w.writeTicks(e.time-rounding, e.logged)
		w.write(e)
		last = e
	}
	w.writeTicks(to, last.logged)
}

// begin writes the devices, and the latest reading of each that is not fresh: the condition
// may have used it, however old it is. It also writes the command that was in force.
func (w *encoder) begin(fresh map[uint16]bool) {
	t := w.clip.tape
	var old []entry
	for _, e := range t.last {
		if e.body != nil && !fresh[e.slot] {
			old = append(old, e)
		}
	}
	sorting.SortStableFunc(old, func(a, b entry) int { return cmp.Compare(a.time, b.time) })
	first := t.next
	if len(old) > 0 {
		first = old[0]
	}
	w.written = slices.Clone(t.devices)
	w.put(recording.Record{Kind: recording.Up, Robot: w.clip.Robot, Devices: slices.DeleteFunc(slices.Clone(t.devices), func(d *player.Device) bool { return d == nil })}, first.stamp, first.logged)
	for _, e := range old {
		w.write(e)
	}
	if running := t.command; running.body != nil {
		running.logged = t.next.logged
		w.write(running)
	}
}

func (w *encoder) write(e entry) {
	c := w.clip
	d := c.tape.devices[e.slot]
	for len(w.written) <= int(e.slot) {
		w.written = append(w.written, nil)
	}
	if d != w.written[e.slot] {
		w.written[e.slot] = d
		w.put(recording.Record{Kind: recording.Known, Robot: c.Robot, Device: d}, e.stamp, e.logged)
	}
	switch e.kind {
	case reading:
		h := player.Header{Addr: d.Addr, Type: player.Data, Subtype: e.subtype}
		w.put(recording.Record{Kind: recording.Data, Robot: c.Robot, Device: d, Header: h, Payload: &iface.Raw{Body: e.body}}, e.stamp, e.logged)
	case lost:
		w.put(recording.Record{Kind: recording.Lost, Robot: c.Robot, Count: binary.LittleEndian.Uint64(e.body)}, e.stamp, e.logged)
	case commanded:
		h, err := player.ParseHeader(e.body)
		w.err = cmp.Or(w.err, err, w.out.WriteCommand(c.Robot, player.Message{Header: h, Body: e.body[player.HeaderSize:]}, unix(e.logged)))
		c.Commands++
	}
}

// writeTicks writes the others' poses up to a time.
func (w *encoder) writeTicks(until float64, logged int64) {
	for c := w.clip; len(c.ticks) > 0 && c.ticks[0].time <= until; c.ticks = c.ticks[1:] {
		if t := c.ticks[0]; t.time >= c.from-rounding {
			w.others.write(t, func(r recording.Record) { w.put(r, t.stamp, logged) })
		}
	}
}

func (w *encoder) put(r recording.Record, stamp float64, logged int64) {
	if w.err == nil {
		r.World, r.Header.Timestamp, r.Logged = w.clip.World, stamp, unix(logged)
		w.err = w.out.Write(&r)
	}
}
