package clip

import (
	"math/bits"
	"slices"
)

// A block has about a 32nd of its queue's bytes, within these bounds, so that little is unused.
const (
	minBlock = 512
	maxBlock = 64 << 10
)

// queue is a FIFO of bytes. Written bytes never change, so a clone shares them.
type queue struct {
	blocks [][]byte
	start  int // in blocks[0]
	length int // bytes
	size   int // bytes of all blocks
}

func (q *queue) write(b []byte) {
	for q.length += len(b); len(b) > 0; {
		if n := len(q.blocks); n == 0 || len(q.blocks[n-1]) == cap(q.blocks[n-1]) {
			size := min(max(1<<bits.Len(uint(q.length/64)), minBlock), maxBlock)
			q.blocks, q.size = append(q.blocks, make([]byte, 0, size)), q.size+size
		}
		last := &q.blocks[len(q.blocks)-1]
		n := min(len(b), cap(*last)-len(*last))
		*last, b = append(*last, b[:n]...), b[n:]
	}
}

// read removes n bytes and appends them to dst.
func (q *queue) read(dst []byte, n int) []byte {
	for q.length -= n; n > 0; {
		first := q.blocks[0]
		part := first[q.start:min(q.start+n, len(first))]
		dst, q.start, n = append(dst, part...), q.start+len(part), n-len(part)
		if q.start == cap(first) {
			q.blocks[0] = nil
			q.blocks, q.start, q.size = q.blocks[1:], 0, q.size-cap(first)
		}
	}
	return dst
}

// clone returns a copy that may only be read.
func (q queue) clone() queue {
	q.blocks = slices.Clone(q.blocks)
	return q
}
