// Package filekind recognizes files that users commonly pass in place of the expected one,
// so that each reader names the same cause and remedy.
package filekind

import (
	"bytes"
	"regexp"
	"strings"

	"callboard/internal/charset"
)

// Compression is the name of a compressed format, or "" for none.
type Compression string

// Compressed formats.
const (
	Gzip  Compression = "gzip"
	Bzip2 Compression = "bzip2"
	Zstd  Compression = "zstd"
	XZ    Compression = "xz"
	LZ4   Compression = "lz4"
)

// headSize is the number of bytes that Explain looks at.
const headSize = 4096

var (
	xmlStart  = regexp.MustCompile(`^\x{FEFF}?\s*<(\?xml|!--|sdf\b|gazebo)`)
	gazeboTag = regexp.MustCompile(`<(sdf\b|gazebo)`)
)

// CompressionOf returns the compression of a file that begins with head. It is cheap
// enough for each message of a bag.
func CompressionOf(head []byte) Compression {
	switch {
	case begins(head, "\x1f\x8b"):
		return Gzip
	case begins(head, "BZh") && len(head) > 3 && head[3] >= '1' && head[3] <= '9':
		return Bzip2
	case begins(head, "\x28\xb5\x2f\xfd"), begins(head, "\x50\x2a\x4d\x18"): // pzstd starts with a skippable frame
		return Zstd
	case begins(head, "\xfd7zXZ\x00"):
		return XZ
	case begins(head, "\x04\x22\x4d\x18"):
		return LZ4
	}
	return ""
}

// Explain returns the cause and remedy for a file that is compressed, an archive, a Git LFS
// pointer or made for Gazebo, and otherwise "". The text has no subject: it starts with "is".
func Explain(data []byte) string {
	head := data[:min(len(data), headSize)]
	if compression := CompressionOf(head); compression != "" {
		return "is compressed with " + string(compression) + "; decompress it first, with " + string(compression) + " -d"
	}
	if begins(head, "PK\x03\x04") || begins(head, "PK\x05\x06") {
		return "is a zip archive; extract it first, with unzip"
	}
	if isTar(head) {
		return "is a tar archive; extract it first, with tar -xf"
	}
	text := charset.Convert(head)
	switch {
	case strings.HasPrefix(string(text), "version https://git-lfs."):
		return "is a Git LFS pointer; run git lfs pull to download its content"
	case xmlStart.Match(text) && gazeboTag.Match(text):
		return "is XML for Gazebo, which Callboard cannot read; it reads the worlds of Stage, and ROS maps and bags"
	}
	return ""
}

// isTar recognizes the first header of a POSIX or GNU archive.
func isTar(head []byte) bool {
	const magicOffset = 257
	magic := head[min(len(head), magicOffset):]
	return begins(magic, "ustar\x00") || begins(magic, "ustar  \x00")
}

func begins(data []byte, magic string) bool { return bytes.HasPrefix(data, []byte(magic)) }
