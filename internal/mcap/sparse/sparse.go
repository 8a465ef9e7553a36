// Package sparse reads the wanted records of an uncompressed chunk by its index,
// so that a reader of scans does not copy the images between them.
package sparse

import (
	"cmp"
	"io"
	"slices"
)

const (
	// MinChunk is the size in bytes below which a chunk is cheaper to read whole.
	MinChunk = 64 << 10
	// MinRecord is the mean size in bytes of a chunk's records below which sorting
	// their index costs more than reading the chunk whole.
	MinRecord = 512
	// maxGap is the number of bytes that cost about as much as another read.
	maxGap = 8 << 10
)

// Entry is a record in a chunk's index. It ends where the next one starts.
type Entry struct {
	Offset int64 // from the chunk's first record
	Wanted bool
}

// Reader reads chunks into one buffer.
type Reader struct {
	Entries []Entry // of the next chunk, in any order
	buffer  []byte
}

// Read returns the wanted records of the size bytes at start, and short records
// between them. The result is valid until the next call. It reports false if the
// entries do not fit the chunk or the file.
func (r *Reader) Read(in io.ReaderAt, start, size int64) ([]byte, bool) {
	slices.SortFunc(r.Entries, func(a, b Entry) int { return cmp.Compare(a.Offset, b.Offset) })
	r.buffer = r.buffer[:0]
	var from, to int64 // of the pending read
	for i, entry := range r.Entries {
		end := size
		if i+1 < len(r.Entries) {
			end = r.Entries[i+1].Offset
		}
		if entry.Offset < 0 || entry.Offset >= end || end > size {
			return nil, false
		}
		if !entry.Wanted {
			continue
		}
		if from == to || entry.Offset-to > maxGap {
			if !r.appendRange(in, start+from, start+to) {
				return nil, false
			}
			from = entry.Offset
		}
		to = end
	}
	ok := r.appendRange(in, start+from, start+to)
	return r.buffer, ok
}

// Wanted returns the number of wanted entries.
func (r *Reader) Wanted() (count int) {
	for _, entry := range r.Entries {
		if entry.Wanted {
			count++
		}
	}
	return count
}

func (r *Reader) appendRange(in io.ReaderAt, from, to int64) bool {
	if from == to {
		return true
	}
	used := len(r.buffer)
	size := int(to - from)
	r.buffer = slices.Grow(r.buffer, size)[:used+size]
	n, _ := in.ReadAt(r.buffer[used:], from) // the caller reads the whole chunk to report an error
	return n == size
}
