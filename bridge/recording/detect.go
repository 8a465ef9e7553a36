package recording

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"callboard/bridge/recording/carmen"
	"callboard/internal/bagfile"
	"callboard/internal/charset"
	"callboard/internal/filekind"
	"callboard/internal/mcap"
	"callboard/internal/problem"

	"github.com/klauspost/compress/zstd"
)

// headSize is how many unpacked bytes decide a file's format.
const headSize = 32 << 10

// maxZstdWindow bounds the memory for a zstd stream. It is the default limit of zstd -d.
const maxZstdWindow = 128 << 20

// playerLine matches a Player log's banner, or the header fields of a message.
var playerLine = regexp.MustCompile(`(?m)^[ \t]*(## (Player|File version|callboard)|[-+\d][\d.,]*[ \t]+\S+[ \t]+\d+[ \t]+[a-z]\w*[ \t]+\d)`)

// detect finds the compression and the format from the file's content.
func (f *File) detect() error {
	head, err := io.ReadAll(io.LimitReader(f.raw(), headSize))
	f.compression = filekind.CompressionOf(head)
	f.zipped = f.compression == filekind.Gzip || f.compression == filekind.Bzip2 || f.compression == filekind.Zstd
	if f.zipped {
		var in io.Reader
		if in, err = f.stream(); err != nil {
			return err
		}
		head, err = io.ReadAll(io.LimitReader(in, headSize))
	}
	switch {
	case len(head) >= len(mcapMagic): // readers report later damage with its place
	case err == io.ErrUnexpectedEOF && f.compression != filekind.Gzip:
		return fmt.Errorf("run: %s is truncated at byte %d, inside its first %s block", f.name, f.size, f.compression)
	case err != nil && err != io.ErrUnexpectedEOF && f.zipped:
		return f.damagedStart(err)
	case err != nil && err != io.ErrUnexpectedEOF:
		return fmt.Errorf("run: reading %s: %w", f.name, err)
	}
	if cause := filekind.Explain(head); cause != "" { // first, since an archive can hold lines of a log as they are
		subject := "the file "
		if f.zipped {
			subject = "the decompressed file "
		}
		return &problem.Problem{Place: problem.Place{File: f.name}, Message: subject + cause}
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
	case f.zipped && bagfile.Detect(head):
		cause = fmt.Sprintf("the ROS bag is compressed with %s; decompress it first", f.compression)
	case ending != ".bag" && ending != ".db3", bagfile.Detect(head):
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
	switch f.compression {
	case filekind.Bzip2:
		return bzip2.NewReader(in), nil
	case filekind.Zstd:
		return unpackZstd(in)
	}
	z, err := gzip.NewReader(in)
	if err != nil {
		return nil, f.damagedStart(err)
	}
	return z, nil
}

// damagedStart returns the problem of a compressed file whose beginning cannot be decompressed,
// unless the reading was interrupted.
func (f *File) damagedStart(err error) error {
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	message := fmt.Sprintf("byte 0: the start of the %s stream cannot be read: %v", f.compression, err)
	return &problem.Problem{Place: problem.Place{File: f.name}, Message: message}
}

// unpackZstd starts no goroutine, so its reader need not be closed.
func unpackZstd(in io.Reader) (io.Reader, error) {
	return zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindow))
}

// isZstdOfOtherFile reports whether a file is compressed with zstd, and holds something other than a ROS bag.
func isZstdOfOtherFile(name string, head []byte, file io.Reader) bool {
	if filekind.CompressionOf(head) != filekind.Zstd {
		return false
	}
	in, err := unpackZstd(file)
	if err != nil {
		return false
	}
	content, err := io.ReadAll(io.LimitReader(in, 4096))
	if len(content) == 0 && err != nil { // only the name can decide which reader explains the damage
		return strings.EqualFold(filepath.Ext(TrimCompression(name)), ".log")
	}
	if bagfile.Detect(content) {
		return false
	}
	// A bag in MCAP need not declare a ROS profile, so only the header of Callboard's own files rules one out.
	header := content[:min(len(content), 64)]
	return !bytes.HasPrefix(header, mcapMagic) || bytes.Contains(header, []byte(mcap.DefaultLibrary))
}

// Content returns a new stream of the file's bytes, decompressed. It is not for a Bag.
func (f *File) Content() (io.Reader, error) { return f.stream() }

// TrimCompression returns a file name without an ending such as .gz.
func TrimCompression(name string) string {
	switch ending := filepath.Ext(name); strings.ToLower(ending) {
	case ".gz", ".bz2", ".zst", ".zstd":
		return strings.TrimSuffix(name, ending)
	}
	return name
}
