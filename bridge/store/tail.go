package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"os"
	"time"

	"callboard/bridge/overlay/api"
)

// A batch in a tail file: length of the body (4 bytes), the batch's number (8),
// CRC-32C of these (4), of the body (4), the body: the term that it begins, if it
// does, and records. The header has a checksum of its own since a damaged length must not pass for a cut end.
const batchHeader = 20

var tailNames = [...]string{"tail-0", "tail-1"}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// maxTail bounds a tail file, in bytes: past it the disk does not follow, and
// the store is incomplete until it does.
const maxTail = 256 << 20

// A tail that has taken busyTail bytes between two commits keeps its file's pages for
// keepTail, and is written over: to free them and get new ones costs as much as the writing.
const (
	busyTail = 4 << 20
	keepTail = 5 * time.Second
)

// In a tail that is written over, endMark stands behind the last batch, and a filler where
// a header would lie in two pages: a kill can cut a write between pages, never within one.
var endMark, filler = emptyBatch(math.MaxUint64), emptyBatch(0)

const pageSize = 4096

func emptyBatch(number uint64) []byte {
	var d draft
	d.begin()
	d.seal(number, 0)
	return d.b
}

// tail is one of the two files that hold what has been appended and is not in
// the database yet.
type tail struct {
	file   tailFile
	size   int64 // of its batches
	length int64 // of the file; if that is more, endMark follows them
	busyAt time.Time
}

// tailFile is what a tail needs of an os.File.
type tailFile interface {
	io.WriterAt
	io.Closer
	Truncate(size int64) error
	Name() string
}

// longBody is the size from which a task's body is written from where it is, in bytes.
const longBody = 64 << 10

// draft is a batch that is being encoded: b, with bodies that are not copied into it.
type draft struct {
	b      []byte
	bodies []bodyAt
}

// bodyAt is a body that belongs before b[at].
type bodyAt struct {
	at   int
	body []byte
}

// begin empties it, but for the header's place.
func (d *draft) begin() {
	d.b = append(d.b[:0], make([]byte, batchHeader)...)
}

// end lets go of the bodies, and of a buffer that is too large to keep.
func (d *draft) end() {
	clear(d.bodies)
	if d.bodies = d.bodies[:0]; cap(d.b) > 4<<20 {
		d.b = nil
	}
}

// size returns the batch's bytes, with its header.
func (d *draft) size() int64 {
	n := len(d.b)
	for _, b := range d.bodies {
		n += len(b.body)
	}
	return int64(n)
}

// pieces yields the bytes behind the header, in their order.
func (d *draft) pieces(yield func([]byte) bool) {
	from := batchHeader
	for _, b := range d.bodies {
		if !yield(d.b[from:b.at]) || !yield(b.body) {
			return
		}
		from = b.at
	}
	yield(d.b[from:])
}

// seal fills in the header, given the checksum of what follows it.
func (d *draft) seal(number uint64, sum uint32) {
	binary.BigEndian.PutUint32(d.b, uint32(d.size()-batchHeader))
	binary.BigEndian.PutUint64(d.b[4:], number)
	binary.BigEndian.PutUint32(d.b[12:], crc32.Checksum(d.b[:12], castagnoli))
	binary.BigEndian.PutUint32(d.b[16:], sum)
}

// batch is one as read.
type batch struct {
	number  uint64
	begins  bool // a term
	term    uint64
	records []api.Record
}

// readTail reads the batches of a tail file, and returns where they end. A last batch
// that is cut short is left out: whoever was killed while writing it had not acted on it.
// Any other damage ends the reading and is told.
func readTail(path string) (batches []batch, end int, damage error) {
	b, err := readStart(path, maxTail)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, 0, nil
	} else if err != nil {
		return nil, 0, err
	}
	return parseTail(b)
}

// readStart reads a file up to limit bytes.
func readStart(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, limit))
}

func parseTail(b []byte) (batches []batch, at int, damage error) {
	for at < len(b) {
		rest := b[at:]
		if len(rest) < batchHeader || bytes.HasPrefix(rest, endMark) {
			return batches, at, nil
		}
		if crc32.Checksum(rest[:12], castagnoli) != binary.BigEndian.Uint32(rest[12:]) {
			return batches, at, fmt.Errorf("at byte %d the checksum of a header is wrong", at)
		}
		length := int64(binary.BigEndian.Uint32(rest))
		if length > int64(len(rest)-batchHeader) {
			return batches, at, nil
		}
		whole := rest[:batchHeader+length]
		if crc32.Checksum(whole[batchHeader:], castagnoli) != binary.BigEndian.Uint32(whole[16:]) {
			return batches, at, fmt.Errorf("at byte %d the checksum is wrong", at)
		}
		read, err := parseBatch(whole[batchHeader:])
		if err != nil {
			return batches, at, fmt.Errorf("at byte %d: %w", at, err)
		}
		if read.number = binary.BigEndian.Uint64(whole[4:]); read.number != 0 { // else a filler
			batches = append(batches, read)
		}
		at += len(whole)
	}
	return batches, at, nil
}

// parseBatch reads a batch's body.
func parseBatch(body []byte) (b batch, err error) {
	if len(body) > 0 && body[0] == kindTerm {
		d := &decoder{b: body[1:]}
		if b.begins, b.term = true, d.uvarint(); d.err != nil {
			return b, d.err
		}
		body = d.b
	}
	b.records, err = DecodeRecords(body)
	return b, err
}

func openTail(path string) (*tail, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		f.Close()
		return nil, err
	}
	return &tail{file: f, size: size, length: size}, nil
}

// write adds a batch, so that a killed process leaves all of it or nothing that is read:
// a cut end, or the end mark in the place of its header.
func (t *tail) write(d *draft, number uint64) (err error) {
	start := t.size
	if start+d.size()+3*batchHeader > maxTail {
		return fmt.Errorf("%s: %d bytes wait for the disk, which is the limit", t.file.Name(), t.size)
	}
	put := func(b []byte, at int64) int64 {
		if err == nil {
			t.length = max(t.length, at+int64(len(b)))
			_, err = t.file.WriteAt(b, at)
		}
		return at + int64(len(b))
	}
	mark := func(at int64) int64 {
		if at%pageSize+batchHeader > pageSize {
			at = put(filler, at)
		}
		put(endMark, at)
		return at
	}
	if t.length == t.size {
		if len(d.bodies) == 0 {
			d.seal(number, crc32.Checksum(d.b[batchHeader:], castagnoli))
			t.size = put(d.b, start)
			return err
		}
		start = mark(start)
	}
	sum, at := uint32(0), start+batchHeader
	for piece := range d.pieces {
		at = put(piece, at)
		sum = crc32.Update(sum, castagnoli, piece) // after the write, which has brought it into the cache
	}
	if at < t.length {
		at = mark(at)
	}
	d.seal(number, sum)
	put(d.b[:batchHeader], start)
	t.size = at
	return err
}

// recycle empties the tail for the batches to come.
func (t *tail) recycle(now time.Time) error {
	if t.size >= busyTail {
		t.busyAt = now
	}
	if t.length == 0 || now.Sub(t.busyAt) > keepTail {
		return t.truncate(0)
	}
	if _, err := t.file.WriteAt(endMark, 0); err != nil {
		return t.truncate(0)
	}
	t.size, t.length = 0, max(t.length, batchHeader)
	return nil
}

// truncate cuts the file behind a batch, or at 0.
func (t *tail) truncate(size int64) error {
	if t.length == size {
		return nil
	}
	if err := t.file.Truncate(size); err != nil {
		return err
	}
	t.size, t.length = size, size
	return nil
}
