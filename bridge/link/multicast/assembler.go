package multicast

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// assembler puts a stream's fragments together again, in the order of their
// datagrams.
type assembler struct {
	begun  bool   // a first fragment has come: what was under way at the start is passed over
	open   bool   // a frame is being put together
	frames []byte // those that were handed over since release, then the open one
	from   int    // where that begins
}

// keptFrames is how much memory an assembler keeps, bytes.
const keptFrames = 256 << 10

// release has the memory of the frames that were handed over used again.
func (a *assembler) release() {
	if a.from == 0 {
		return
	}
	open := a.frames[a.from:]
	if cap(a.frames) > keptFrames {
		a.frames = nil
	}
	a.frames, a.from = append(a.frames[:0], open...), 0
}

// take hands what a datagram completes to whole: it is a part of the fragments, or
// valid until release. The fragments have been checked.
func (a *assembler) take(fragments []byte, whole func(frame []byte) error) error {
	for at := 0; at < len(fragments); {
		head := binary.BigEndian.Uint16(fragments[at:])
		n := int(head & fragmentLength)
		fragment := fragments[at+fragmentHead : at+fragmentHead+n]
		at += fragmentHead + n
		first, last := head&fragmentFirst != 0, head&fragmentLast != 0
		switch {
		case first && a.open:
			return errors.New("a series begins in the middle of another")
		case !first && !a.open && a.begun:
			return errors.New("a series continues without a start")
		case !first && !a.open:
			continue
		case len(a.frames)-a.from+n > MaxSeries:
			return fmt.Errorf("a series of more than %d bytes", MaxSeries)
		}
		a.begun = true
		var err error
		switch {
		case first && last:
			err = whole(fragment)
		case last:
			a.open = false
			a.frames = append(a.frames, fragment...)
			err = whole(a.frames[a.from:])
			a.from = len(a.frames)
		default:
			a.open = true
			a.frames = append(a.frames, fragment...)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
