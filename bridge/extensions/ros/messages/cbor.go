package messages

import "callboard/internal/cborhead"

// Tags of arrays of numbers, least byte first (RFC 8746, 2.1).
const (
	tagInt8    = 72
	tagInt32   = 78
	tagFloat32 = 85
	tagFloat64 = 86
)

// head writes what a value of CBOR begins with.
func (e *Encoder) head(major byte, n uint64) { e.b = cborhead.AppendHead(e.b, major, n) }

// AppendCBORText appends a text.
func AppendCBORText(b []byte, s string) []byte { return cborhead.AppendText(b, s) }

// AppendCBORMap appends the beginning of a map of n fields.
func AppendCBORMap(b []byte, n int) []byte { return cborhead.AppendHead(b, cborhead.Map, uint64(n)) }

// AppendCBORUint appends a number.
func AppendCBORUint(b []byte, n uint64) []byte { return cborhead.AppendHead(b, cborhead.Uint, n) }

// AppendCBORBytesHead appends what stands before n bytes.
func AppendCBORBytesHead(b []byte, n int) []byte {
	return cborhead.AppendHead(b, cborhead.Bytes, uint64(n))
}
