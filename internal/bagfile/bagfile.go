// Package bagfile recognizes the files of ROS bags, without reading their messages.
package bagfile

import (
	"bytes"
	"path/filepath"

	"callboard/internal/charset"
	"callboard/internal/filekind"
	"callboard/internal/mcap"
	"callboard/internal/safefile"
)

// The first bytes of a ROS 1 bag, and of a ROS 2 bag in SQLite.
const (
	ROS1Prefix  = "#ROSBAG V"
	SQLiteMagic = "SQLite format 3\x00"
)

// MaxMetadata bounds the bytes of a bag's metadata.yaml.
const MaxMetadata = 16 << 20

// Detect reports whether a file that begins with head, at least 32 bytes, may be
// a bag. An MCAP file counts only if it declares a ROS profile.
func Detect(head []byte) bool {
	if at := len(mcap.Magic) + 9; begins(head, mcap.Magic) && len(head) > at {
		profile := head[at:] // a string, after its length
		return begins(profile, "\x04\x00\x00\x00ros1") || begins(profile, "\x04\x00\x00\x00ros2")
	}
	return begins(head, ROS1Prefix) || begins(head, SQLiteMagic) || filekind.CompressionOf(head) == filekind.Zstd
}

func begins(b []byte, magic string) bool { return bytes.HasPrefix(b, []byte(magic)) }

// Resolve returns the folder of a bag's metadata.yaml, and any other path unchanged.
func Resolve(name string) string {
	if filepath.Base(name) == "metadata.yaml" {
		text, _ := safefile.Read(name, MaxMetadata) // the caller reports a file that it cannot open
		if bytes.Contains(charset.Convert(text), []byte("rosbag2_bagfile_information")) {
			return filepath.Dir(name)
		}
	}
	return name
}
