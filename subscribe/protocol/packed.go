package protocol

import (
	"bytes"
	"encoding/binary"
	"math"
)

// This file writes packed lists, and packed_decode.go reads them. clients/PROTOCOL.md has the format.
//
// A packed object has the layout of a packed frame: JSON in which some lists are empty, a zero
// byte, and those lists. Their owner is OwnerReading until the object becomes part of a frame.

// MaxPackedNumbers limits the numbers of one packed frame or object, with runs inflated.
const MaxPackedNumbers = 1 << 20

// OwnerReading is the owner of a list in the reading. Owner n is the values of the nth subscription.
const OwnerReading = 0

// Kinds of segment. The letters are those of Python's struct module.
const (
	kindUint8   = 'B'
	kindUint16  = 'H'
	kindFloat32 = 'f'
	kindFloat64 = 'd'
)

const (
	runFlag       = 1 << 15 // in a segment's count
	maxSegment    = runFlag - 1
	minRun        = 4  // fewer equal numbers are not worth a segment
	minPackedList = 16 // shorter lists stay in the JSON
)

// IsPacked reports whether an object is packed.
func IsPacked(object []byte) bool {
	return len(object) > 0 && object[0] == '{' && object[len(object)-1] == 0
}

// cutPacked splits an object into its JSON and its packed lists, if it has any.
func cutPacked(object []byte) (text, lists []byte) {
	if !IsPacked(object) {
		return object, nil
	}
	text, lists, _ = bytes.Cut(object, []byte{0})
	return text, lists
}

// AppendPackedList appends one list of a packed object. It reports false, and appends nothing,
// if the list must stay in the JSON.
func AppendPackedList(dst []byte, name string, numbers []float64) ([]byte, bool) {
	if len(numbers) < minPackedList || len(name) > math.MaxUint8 {
		return dst, false
	}
	out := binary.LittleEndian.AppendUint16(dst, OwnerReading)
	out = append(out, byte(len(name)))
	out = append(out, name...)
	for len(numbers) > 0 {
		kind, ok := kindOf(numbers[0])
		if !ok {
			return dst, false
		}
		count := countEqual(numbers, maxSegment)
		if count >= minRun || !isFinite(numbers[0]) {
			out = appendSegment(out, kind, count|runFlag, numbers[:1])
		} else {
			count = countOfKind(numbers, kind)
			out = appendSegment(out, kind, count, numbers[:count])
		}
		numbers = numbers[count:]
	}
	return append(out, 0), true
}

func isFinite(f float64) bool { return f-f == 0 }

// kindOf returns the smallest kind that holds f. A whole number never has a float kind,
// because JSON gives it to a program as an integer.
func kindOf(f float64) (kind byte, ok bool) {
	isWhole := f == math.Trunc(f)
	switch {
	case !isFinite(f):
		return kindFloat32, true
	case !isWhole && f == float64(float32(f)):
		return kindFloat32, true
	case !isWhole:
		return kindFloat64, true
	case math.Signbit(f) || f > math.MaxUint16:
		return 0, false
	case f > math.MaxUint8:
		return kindUint16, true
	}
	return kindUint8, true
}

// countEqual counts the leading numbers that equal the first, up to limit.
func countEqual(numbers []float64, limit int) int {
	limit = min(limit, len(numbers))
	first := math.Float64bits(numbers[0])
	count := 1
	for count < limit && math.Float64bits(numbers[count]) == first {
		count++
	}
	return count
}

// countOfKind counts the leading numbers that fit one segment of a kind, up to the next run.
func countOfKind(numbers []float64, kind byte) int {
	limit := min(len(numbers), maxSegment)
	for i := 1; i < limit; i++ {
		f := numbers[i]
		beginsRun := i+1 < len(numbers) && numbers[i+1] == f && countEqual(numbers[i:], minRun) == minRun
		if beginsRun || !fitsSegment(f, kind) {
			return i
		}
	}
	return limit
}

// fitsSegment reports whether f is finite, and has a kind or the narrower one of its sort.
func fitsSegment(f float64, kind byte) bool {
	switch kind {
	case kindFloat64:
		return hasFraction(f)
	case kindFloat32:
		return hasFraction(f) && f == float64(float32(f))
	case kindUint16:
		return math.Float64bits(f) == math.Float64bits(float64(uint16(f)))
	}
	return math.Float64bits(f) == math.Float64bits(float64(uint8(f)))
}

// hasFraction is false for NaN and infinity.
func hasFraction(f float64) bool { return math.Abs(f) < 1<<52 && f != float64(int64(f)) }

func appendSegment(dst []byte, kind byte, count int, numbers []float64) []byte {
	dst = append(dst, kind)
	dst = binary.LittleEndian.AppendUint16(dst, uint16(count))
	switch kind {
	case kindUint8:
		for _, f := range numbers {
			dst = append(dst, byte(f))
		}
	case kindUint16:
		for _, f := range numbers {
			dst = binary.LittleEndian.AppendUint16(dst, uint16(f))
		}
	case kindFloat32:
		for _, f := range numbers {
			dst = binary.LittleEndian.AppendUint32(dst, math.Float32bits(float32(f)))
		}
	case kindFloat64:
		for _, f := range numbers {
			dst = binary.LittleEndian.AppendUint64(dst, math.Float64bits(f))
		}
	}
	return dst
}
