package clip

import (
	"encoding/binary"
	"math"
	"slices"
	"unsafe"

	"callboard/player"
)

// kind says what an entry's body is.
type kind uint8

const (
	reading   kind = iota // a Player message's body
	described             // none: the device is the next of tape.described
	corrected             // the device's correction and lag
	commanded             // a Player message with its header
	lost                  // a count
)

// entry is one thing that happened to a robot.
type entry struct {
	kind    kind
	subtype uint8
	slot    uint16  // the device
	time    float64 // s, on the robot's clock
	stamp   float64 // s, as the device sent it
	logged  int64   // µs, Unix; 0: unknown
	body    []byte
	length  int // of body
}

const (
	entryHead  = 32 // bytes before an entry's body
	deviceSize = int(unsafe.Sizeof(player.Device{}))
)

// tape is a robot's recent entries, and the state that the earlier ones have left.
type tape struct {
	bytes     queue
	described []*player.Device
	next      entry // the oldest, without its body; valid if some
	some      bool

	devices []*player.Device // by slot; nil: not described yet
	last    []entry          // by slot: the latest reading that was taken off; without a body if none
	bodies  int              // bytes of those
	command entry            // the latest command to a base or planner that was taken off; without a body if none
	scratch []byte
}

// size returns the bytes of memory that the tape holds.
func (t *tape) size() int {
	return t.bytes.size + t.bodies + (len(t.described)+len(t.devices))*deviceSize
}

func (t *tape) push(e entry) {
	if e.length = len(e.body); t.some {
		var b [entryHead]byte
		b[0], b[1] = byte(e.kind), e.subtype
		binary.LittleEndian.PutUint16(b[2:], e.slot)
		binary.LittleEndian.PutUint32(b[4:], uint32(e.length))
		binary.LittleEndian.PutUint64(b[8:], uint64(e.logged))
		t.bytes.write(appendFloats(b[:16], e.time, e.stamp))
	}
	if t.bytes.write(e.body); !t.some {
		t.next, t.some = entry{kind: e.kind, subtype: e.subtype, slot: e.slot, time: e.time, stamp: e.stamp, logged: e.logged, length: e.length}, true
	}
}

// describe records that a device has changed from old, which may be nil. A correction can
// change with every reading, so it is stored without the rest of the device.
func (t *tape) describe(e entry, old, d *player.Device) {
	if a := &d.Annotation; old != nil && *withCorrection(old, a.Correction, a.Lag) == *d {
		e.kind, e.body = corrected, appendFloats(nil, a.Correction.X, a.Correction.Y, a.Correction.Yaw, a.Lag)
	} else {
		e.kind, t.described = described, append(t.described, d)
	}
	t.push(e)
}

func withCorrection(d *player.Device, correction player.Transform, lag float64) *player.Device {
	changed := *d
	changed.Annotation.Correction, changed.Annotation.Lag = correction, lag
	return &changed
}

// pop takes off the oldest entry. Its body is valid until the next call.
func (t *tape) pop() entry {
	e := t.next
	for len(t.devices) <= int(e.slot) {
		t.devices, t.last = append(t.devices, nil), append(t.last, entry{})
	}
	if last := &t.last[e.slot]; e.kind == reading {
		if last.body == nil {
			last.body = []byte{}
		}
		e.body = t.bytes.read(last.body[:0], e.length)
		t.bodies, *last = t.bodies+cap(e.body)-cap(last.body), e
	} else {
		t.scratch = t.bytes.read(t.scratch[:0], e.length)
		e.body = t.scratch
	}
	switch b := e.body; e.kind {
	case described:
		t.devices[e.slot], t.described[0] = t.described[0], nil
		t.described = t.described[1:]
	case commanded:
		if drivesBase(b) {
			kept := append(t.command.body[:0], b...)
			t.command = e
			t.command.body = kept
		}
	case corrected:
		t.devices[e.slot] = withCorrection(t.devices[e.slot], player.Transform{X: float(b), Y: float(b[8:]), Yaw: float(b[16:])}, float(b[24:]))
	}
	if t.some = t.bytes.length > 0; t.some {
		var head [entryHead]byte
		b := t.bytes.read(head[:0], entryHead)
		t.next = entry{
			kind: kind(b[0]), subtype: b[1], slot: binary.LittleEndian.Uint16(b[2:]), length: int(binary.LittleEndian.Uint32(b[4:])),
			logged: int64(binary.LittleEndian.Uint64(b[8:])), time: float(b[16:]), stamp: float(b[24:]),
		}
	}
	return e
}

// drivesBase reports whether a message is a command to a base or its planner.
func drivesBase(message []byte) bool {
	h, err := player.ParseHeader(message)
	return err == nil && h.Type == player.Command && (h.Interf == player.InterfacePosition2D || h.Interf == player.InterfacePlanner)
}

// clone returns a copy from which another goroutine may pop.
func (t *tape) clone() *tape {
	c := *t
	c.bytes, c.described, c.devices, c.last, c.scratch = t.bytes.clone(), slices.Clone(t.described), slices.Clone(t.devices), slices.Clone(t.last), nil
	c.command.body = slices.Clone(t.command.body)
	for i := range c.last {
		c.last[i].body = slices.Clone(c.last[i].body)
	}
	return &c
}

func appendFloats(b []byte, all ...float64) []byte {
	for _, v := range all {
		b = binary.LittleEndian.AppendUint64(b, math.Float64bits(v))
	}
	return b
}

func float(b []byte) float64 { return math.Float64frombits(binary.LittleEndian.Uint64(b)) }
