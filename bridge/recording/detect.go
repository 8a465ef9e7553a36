package recording

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"callboard/bridge/extensions/ros/rosbag"
	"callboard/bridge/recording/carmen"
	"callboard/internal/charset"
	"callboard/internal/problem"
)

// headSize is how many unpacked bytes decide a file's format.
const headSize = 32 << 10

var (
	bzip2Magic = regexp.MustCompile(`^BZh[1-9]`)
	// playerLine matches a Player log's banner, or the header fields of a message.
	playerLine = regexp.MustCompile(`(?m)^[ \t]*(## (Player|File version|callboard)|[-+\d][\d.,]*[ \t]+\S+[ \t]+\d+[ \t]+[a-z]\w*[ \t]+\d)`)
)

// detect finds the compression and the format from the file's content.
func (f *File) detect() error {
	head, err := io.ReadAll(io.LimitReader(f.raw(), headSize))
	f.bzipped = bzip2Magic.Match(head)
	if f.zipped = f.bzipped || bytes.HasPrefix(head, []byte("\x1f\x8b")); f.zipped {
		var in io.Reader
		if in, err = f.stream(); err != nil {
			return err
		}
		head, err = io.ReadAll(io.LimitReader(in, headSize))
	}
	switch {
	case len(head) >= len(mcapMagic): // readers report later damage with its place
	case err == io.ErrUnexpectedEOF && f.bzipped:
		return fmt.Errorf("run: %s is truncated at byte %d, inside its first bzip2 block", f.name, f.size)
	case err != nil && err != io.ErrUnexpectedEOF:
		return fmt.Errorf("run: reading %s: %w", f.name, err)
	}
	text := charset.Convert(head) // the head may end inside a character
	switch {
	case bytes.HasPrefix(head, mcapMagic):
		f.format = MCAP
	case carmen.Detect(text):
		f.format = CARMEN
		f.layout = sync.OnceValues(f.readLayout)
	default:
		if f.unknown = !playerLine.Match(text); f.unknown {
			return f.notBag(head)
		}
	}
	return nil
}

// notBag says why a file of unknown format is not the bag that its name
// suggests. It returns nil for other names.
func (f *File) notBag(head []byte) error {
	var cause string
	switch ending := strings.ToLower(filepath.Ext(f.name)); {
	case f.zipped && rosbag.Detect(head):
		cause = "the ROS bag is compressed with gzip or bzip2; decompress it first"
	case ending != ".bag" && ending != ".db3", rosbag.Detect(head):
		return nil
	case len(head) == 0:
		cause = "the file is empty, expected a ROS bag; the recording or the copy may have failed"
	default:
		cause = fmt.Sprintf("the content begins with %.24q, expected a ROS bag", head)
	}
	return &problem.Problem{Place: problem.Place{File: f.name}, Message: cause}
}

// Recognized reports whether the file begins like a supported format. Other
// files are read as Player logs, whose beginning may be damaged.
func (f *File) Recognized() bool { return !f.unknown }

// unpack decompresses a stream of the file's bytes.
func (f *File) unpack(raw io.Reader) (io.Reader, error) {
	if !f.zipped {
		return raw, nil
	}
	in := bufio.NewReaderSize(raw, 64<<10)
	if f.bzipped {
		return bzip2.NewReader(in), nil
	}
	z, err := gzip.NewReader(in)
	if err != nil {
		return nil, fmt.Errorf("run: reading %s: %w", f.name, err)
	}
	return z, nil
}
