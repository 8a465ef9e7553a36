package xdr

import (
	"encoding/binary"
	"unsafe"
)

// These loops decode the ranges of every scan. They check the length of src once, because a
// check for each word costs as much as decoding it.

// getWords32 fills dst with the big-endian words of src, which must have enough.
func getWords32(dst []uint32, src []byte) {
	start := unsafe.Pointer(unsafe.SliceData(src[:4*len(dst)]))
	for i := range dst {
		dst[i] = binary.BigEndian.Uint32((*[4]byte)(unsafe.Add(start, 4*i))[:])
	}
}

// getWords64 is getWords32 for words of 64 bits.
func getWords64(dst []uint64, src []byte) {
	start := unsafe.Pointer(unsafe.SliceData(src[:8*len(dst)]))
	for i := range dst {
		dst[i] = binary.BigEndian.Uint64((*[8]byte)(unsafe.Add(start, 8*i))[:])
	}
}
