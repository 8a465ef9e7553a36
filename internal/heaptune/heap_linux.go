package heaptune

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const hugePage = 2 << 20

// allowsHugePages reports whether the settings in a folder allow huge pages. The kernel does not
// apply them to MADV_COLLAPSE. Settings that cannot be read allow none.
func allowsHugePages(settings string) bool {
	choice, err := os.ReadFile(filepath.Join(settings, "hugepages-2048kB", "enabled")) // since Linux 6.8
	if err != nil || strings.Contains(string(choice), "[inherit]") {
		choice, err = os.ReadFile(filepath.Join(settings, "enabled"))
	}
	return err == nil && !strings.Contains(string(choice), "[never]")
}

// useHugePages asks for huge pages for a young heap and its next bytes, which a working
// broker fills anyway. Otherwise every reading causes page faults until the heap is full,
// and misses in the TLB after that. The advice changes no contents, and may fail.
func useHugePages(settings string, next int) {
	if !allowsHugePages(settings) {
		return
	}
	var before runtime.MemStats
	runtime.ReadMemStats(&before)
	block := make([]byte, next) // shows where the heap ends
	end := uintptr(unsafe.Pointer(&block[0]))
	for at := (end - min(uintptr(before.HeapSys), uintptr(next))) &^ (hugePage - 1); at < end; at += hugePage {
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, at, hugePage, unix.MADV_COLLAPSE)
	}
	_ = unix.Madvise(block, unix.MADV_HUGEPAGE)
	runtime.GC() // frees the block; the advice stays with its addresses
	time.AfterFunc(firstCollapse, func() { collapse(firstCollapse) })
}

const (
	firstCollapse = time.Second
	lastCollapse  = 32 * time.Second
	maxCollapsed  = 256 << 20 // bytes; a larger mapping holds backlogs, whose memory must go back
)

// collapse moves the program's code and the memory in use to huge pages. A broker that has slept
// otherwise pays a TLB miss for most functions and objects on a reading's path. It repeats at
// growing pauses, because robots connect and the runtime splits pages meanwhile.
func collapse(age time.Duration) {
	mappings, _ := os.ReadFile("/proc/self/maps") // without it nothing is collapsed
	for line := range strings.Lines(string(mappings)) {
		from, to := collapsibleRange(line)
		for at := from; at < to; at += hugePage {
			_, _, _ = unix.Syscall(unix.SYS_MADVISE, uintptr(at), hugePage, unix.MADV_COLLAPSE) // older kernels refuse it
		}
	}
	if age < lastCollapse {
		time.AfterFunc(age, func() { collapse(2 * age) })
	}
}

// collapsibleRange returns the whole huge pages of a line of /proc/self/maps, if they hold the
// program's code, its constants or anonymous memory. Otherwise the range is empty.
func collapsibleRange(mapping string) (from, to uint64) {
	var permissions, offset, device, inode string
	if _, err := fmt.Sscanf(mapping, "%x-%x %s %s %s %s", &from, &to, &permissions, &offset, &device, &inode); err != nil {
		return 0, 0
	}
	isCode := permissions == "r-xp"
	isConstant := permissions == "r--p" && from < 1<<32 // of the program, and not of a library
	isAnonymous := permissions == "rw-p" && inode == "0"
	if isWanted := isCode || isConstant || isAnonymous; !isWanted || to-from > maxCollapsed {
		return 0, 0
	}
	return (from + hugePage - 1) &^ (hugePage - 1), to &^ (hugePage - 1)
}
