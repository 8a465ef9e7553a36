package rosbag

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
)

const (
	ros1Magic = "#ROSBAG V2.0\n"
	maxHeader = 1 << 20 // bytes of a record's header

	opMessage    = 2
	opBagHeader  = 3
	opIndexData  = 4
	opChunk      = 5
	opChunkInfo  = 6
	opConnection = 7
)

var (
	le = binary.LittleEndian

	errCut    = errors.New("a record is incomplete")
	errHeader = errors.New("a record has an invalid header")
)

// cutBlock splits off a block that is prefixed with its length.
func cutBlock(b []byte) (block, rest []byte, ok bool) {
	if len(b) < 4 || int64(le.Uint32(b)) > int64(len(b)-4) {
		return nil, nil, false
	}
	end := 4 + int(le.Uint32(b))
	return b[4:end], b[end:], true
}

// fields is a sequence of name=value blocks.
type fields []byte

// get returns the value of a field, or nil.
func (f fields) get(name string) []byte {
	for b, rest, ok := cutBlock(f); ok; b, rest, ok = cutBlock(rest) {
		if n := len(name); len(b) > n && b[n] == '=' && string(b[:n]) == name {
			return b[n+1:]
		}
	}
	return nil
}

// recordHeader holds the fields that each message has. A missing one is nil.
type recordHeader struct{ op, conn, time []byte }

// recordHeader finds those fields in one pass. Like get, it takes the first of each name.
func (f fields) recordHeader() (h recordHeader) {
	for b, rest, ok := cutBlock(f); ok; b, rest, ok = cutBlock(rest) {
		switch {
		case h.op == nil && len(b) >= 3 && string(b[:3]) == "op=":
			h.op = b[3:]
		case h.conn == nil && len(b) >= 5 && string(b[:5]) == "conn=":
			h.conn = b[5:]
		case h.time == nil && len(b) >= 5 && string(b[:5]) == "time=":
			h.time = b[5:]
		}
	}
	return h
}

func (f fields) number(name string) int64 { return number(f.get(name)) }
func (f fields) time(name string) int64   { return nanoseconds(f.get(name)) }

// number decodes an unsigned field. The result is negative if it is missing or invalid.
func number(b []byte) int64 {
	switch len(b) {
	case 1:
		return int64(b[0])
	case 4:
		return int64(le.Uint32(b))
	case 8:
		return int64(le.Uint64(b))
	}
	return -1
}

// nanoseconds decodes a time field, or returns -1.
func nanoseconds(b []byte) int64 {
	if len(b) != 8 {
		return -1
	}
	return int64(le.Uint32(b))*1e9 + int64(le.Uint32(b[4:]))
}

// record is the header of a record and the extent of its data in the file.
type record struct {
	fields
	op         int64
	start, end int64 // end may be beyond the end of the file
}

// recordFile reads the top-level records of a ROS 1 bag into reused buffers.
type recordFile struct {
	in           io.ReaderAt
	size         int64
	header, body []byte
}

func (f *recordFile) fill(buf *[]byte, at, n int64) error {
	if n > f.size-at {
		return errCut
	}
	*buf = slices.Grow((*buf)[:0], int(n))[:n]
	_, err := f.in.ReadAt(*buf, at)
	if err == io.EOF {
		return errCut
	}
	return err
}

func (f *recordFile) record(at int64) (record, error) {
	if err := f.fill(&f.header, at, 4); err != nil {
		return record{}, err
	}
	n := int64(le.Uint32(f.header))
	if n > maxHeader {
		return record{}, errHeader
	}
	if err := f.fill(&f.header, at+4, n+4); err != nil {
		return record{}, err
	}
	r := record{fields: f.header[:n], start: at + n + 8}
	r.op, r.end = r.number("op"), r.start+int64(le.Uint32(f.header[n:]))
	if r.op < 0 {
		return record{}, errHeader
	}
	// Early recorders declared 20 bytes per index entry but wrote 12.
	if n := r.number("count"); r.op == opIndexData && n > 0 && n < 1<<32 && r.end-r.start == 20*n {
		r.end = r.start + 12*n
	}
	return r, nil
}

func (f *recordFile) data(r record) ([]byte, error) {
	if n := r.end - r.start; n > maxData {
		return nil, fmt.Errorf("a record has %d bytes, expected at most %d", n, maxData)
	}
	if err := f.fill(&f.body, r.start, r.end-r.start); err != nil {
		return nil, err
	}
	return f.body, nil
}
