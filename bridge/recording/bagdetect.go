package recording

import (
	"bytes"
	"io"
	"os"
	"strings"

	"callboard/internal/bagfile"
	"callboard/internal/mcap"
	"callboard/internal/safefile"
)

// IsBag reports whether a path is a ROS bag or a folder that contains one.
func IsBag(name string) bool { return bagSize(name) > 0 }

// bagSize returns the bytes of a bag file or folder, and 0 for anything else.
func bagSize(name string) int64 {
	name = bagfile.Resolve(name)
	if info, err := os.Stat(name); err != nil || !info.IsDir() {
		return bagFileSize(name)
	}
	entries, _ := os.ReadDir(name) // an unreadable folder is not a bag
	var size int64
	for _, e := range entries {
		if e.Name() == "metadata.yaml" {
			size++ // a bag, even if its files are missing
		}
		size += bagFileSize(name + string(os.PathSeparator) + e.Name())
	}
	return size
}

func bagFileSize(name string) int64 {
	in, err := safefile.Open(name)
	if err != nil {
		return 0
	}
	defer in.Close()
	head := make([]byte, 4096)
	n, _ := io.ReadFull(in, head) // a short head is still detected
	info, err := in.Stat()
	if err != nil || !bagfile.Detect(head[:n]) && !(bytes.HasPrefix(head, mcapMagic) && hasROSChannels(in, info.Size())) {
		return 0
	}
	if isZstdOfOtherFile(name, head[:n], io.NewSectionReader(in, 0, info.Size())) {
		return 0
	}
	return info.Size()
}

// hasROSChannels recognizes an indexed MCAP bag that declares no ROS profile. A
// file that also has Callboard's channels is not a bag.
func hasROSChannels(in io.ReaderAt, size int64) (found bool) {
	s, err := mcap.ReadSummary(in, size, "")
	if err != nil {
		return false
	}
	for _, c := range s.Channels() {
		if schema := s.Schema(c.SchemaID); schema != nil && strings.HasPrefix(schema.Name, "callboard.") {
			return false
		}
		found = found || c.Encoding == "cdr" || c.Encoding == "ros1"
	}
	return found
}
