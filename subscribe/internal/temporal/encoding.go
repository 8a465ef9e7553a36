package temporal

import (
	"encoding/binary"
	"math"
)

// Encode returns the exact state of a series as triples of little-endian float64:
// (first, x, y), (last, folded, interruption), then the items. The interruption is 0, or how long
// after the last sample it has ended. Standbys read it, so a new layout needs a new protocol version.
func (s *Series) Encode() []byte {
	if !s.started {
		return nil
	}
	b := make([]byte, 0, (2+s.n)*itemBytes)
	b = item{s.first, s.x, s.y}.append(b)
	interruption := max(0, s.InterruptedUntil()-s.last+1)
	b = item{s.last, float64(s.folded), interruption}.append(b)
	for i := range s.n {
		b = s.at(i).append(b)
	}
	return b
}

// Decode fills an empty series from the result of Encode. It returns false if the
// data is malformed or the budget refuses.
func (s *Series) Decode(data []byte, b Budget) bool {
	n := len(data)/itemBytes - 2
	if n < 0 || len(data)%itemBytes != 0 {
		return len(data) == 0
	}
	first, last := readItem(data), readItem(data[itemBytes:])
	if !(last.x >= 0 && last.x <= float64(n)) {
		return false
	}
	*s = Series{started: true, first: first.t, x: first.x, y: first.y, last: last.t, folded: int(last.x)}
	if last.y > 0 {
		s.Interrupt(s.last + last.y - 1)
	}
	for i := range n {
		if !s.push(readItem(data[(2+i)*itemBytes:]), b) {
			return false
		}
	}
	return true
}

func (x item) append(b []byte) []byte {
	for _, v := range [...]float64{x.t, x.x, x.y} {
		b = binary.LittleEndian.AppendUint64(b, math.Float64bits(v))
	}
	return b
}

func readItem(b []byte) item {
	at := func(i int) float64 { return math.Float64frombits(binary.LittleEndian.Uint64(b[8*i:])) }
	return item{at(0), at(1), at(2)}
}
