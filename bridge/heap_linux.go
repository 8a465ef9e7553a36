package bridge

import (
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

const hugePage = 2 << 20

// useHugePages asks for huge pages for a young heap and its next bytes, which a working
// broker fills anyway. Otherwise every reading causes page faults until the heap is full,
// and misses in the TLB after that. The advice changes no contents, and may fail.
func useHugePages(next int) {
	var before runtime.MemStats
	runtime.ReadMemStats(&before)
	block := make([]byte, next) // shows where the heap ends
	end := uintptr(unsafe.Pointer(&block[0]))
	for at := (end - min(uintptr(before.HeapSys), uintptr(next))) &^ (hugePage - 1); at < end; at += hugePage {
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, at, hugePage, unix.MADV_COLLAPSE)
	}
	_ = unix.Madvise(block, unix.MADV_HUGEPAGE)
	runtime.GC() // frees the block; the advice stays with its addresses
}
