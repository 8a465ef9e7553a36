package playerlog

import (
	"bufio"
	"bytes"
	"fmt"
	"io"

	"callboard/internal/charset"
	"callboard/internal/filekind"

	"github.com/klauspost/compress/gzip"
)

const (
	bufferSize    = 64 << 10
	byteOrderMark = "\ufeff"
)

// openText returns a log as UTF-8 whose lines end in LF or CRLF. It decodes
// gzip, a byte order mark and CR line endings.
func openText(c ReaderConfig) (in *bufio.Reader, fromUTF16 bool, err error) {
	in = bufio.NewReaderSize(&stickyReader{r: c.R}, bufferSize)
	if head, _ := in.Peek(2); filekind.CompressionOf(head) == filekind.Gzip {
		z, err := gzip.NewReader(in)
		if err != nil {
			return nil, false, fmt.Errorf("playerlog: reading %s: %w", c.Name, err)
		}
		in = bufio.NewReaderSize(&stickyReader{r: z}, bufferSize)
	}
	head, _ := in.Peek(charset.MaxMark)
	encoding := charset.Marked(head)
	if encoding != "" { // the conversion copies all input, so plain logs bypass it
		in = bufio.NewReaderSize(charset.NewReader(in), bufferSize)
	}
	if endsLinesWithCR(in) {
		in = bufio.NewReaderSize(crReader{in}, bufferSize)
	}
	return in, encoding == charset.UTF16, nil
}

// endsLinesWithCR reports whether the first line ends in CR alone. It waits for
// no more input than it needs to decide.
func endsLinesWithCR(in *bufio.Reader) bool {
	for n := 1; ; n++ {
		b, err := in.Peek(n)
		if err != nil || b[n-1] == '\n' {
			return false
		}
		if n > 1 && b[n-2] == '\r' && b[n-1] > ' ' {
			return true
		}
	}
}

// crReader replaces CR with LF.
type crReader struct{ r io.Reader }

func (c crReader) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	for i := range n {
		if p[i] == '\r' {
			p[i] = '\n'
		}
	}
	return n, err
}

// stickyReader repeats a read error, which Peek would otherwise consume.
type stickyReader struct {
	r   io.Reader
	err error
}

func (s *stickyReader) Read(p []byte) (int, error) {
	if s.err != nil {
		return 0, s.err
	}
	n, err := s.r.Read(p)
	if err != io.EOF {
		s.err = err
	}
	return n, err
}

// withDecimalPoint rewrites a number with a decimal comma. Player writes those
// in locales such as de_DE. It never groups digits, so 1,480 is unambiguous.
func withDecimalPoint(token []byte) []byte {
	if bytes.Count(token, []byte(",")) != 1 || bytes.IndexByte(token, '.') >= 0 {
		return token
	}
	return bytes.Replace(token, []byte(","), []byte("."), 1)
}
