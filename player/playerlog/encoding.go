package playerlog

import (
	"bufio"
	"bytes"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"golang.org/x/text/encoding/unicode"
)

const (
	bufferSize    = 64 << 10
	byteOrderMark = "\ufeff"
)

// openText returns a log as UTF-8 whose lines end in LF or CRLF. It decodes
// gzip, UTF-16 and CR line endings.
func openText(c ReaderConfig) (*bufio.Reader, error) {
	in := bufio.NewReaderSize(&stickyReader{r: c.R}, bufferSize)
	if head, _ := in.Peek(2); string(head) == "\x1f\x8b" {
		z, err := gzip.NewReader(in)
		if err != nil {
			return nil, fmt.Errorf("playerlog: reading %s: %w", c.Name, err)
		}
		in = bufio.NewReaderSize(&stickyReader{r: z}, bufferSize)
	}
	if order, ok := utf16Order(in); ok {
		in = bufio.NewReaderSize(unicode.UTF16(order, unicode.UseBOM).NewDecoder().Reader(in), bufferSize)
	}
	if endsLinesWithCR(in) {
		in = bufio.NewReaderSize(crReader{in}, bufferSize)
	}
	return in, nil
}

// utf16Order detects UTF-16 by its byte order mark or by two ASCII characters.
func utf16Order(in *bufio.Reader) (order unicode.Endianness, ok bool) {
	switch b, _ := in.Peek(4); {
	case len(b) < 4:
	case b[0] == 0xff && b[1] == 0xfe, b[0] != 0 && b[1] == 0 && b[2] != 0 && b[3] == 0:
		return unicode.LittleEndian, true
	case b[0] == 0xfe && b[1] == 0xff, b[0] == 0 && b[1] != 0 && b[2] == 0 && b[3] != 0:
		return unicode.BigEndian, true
	}
	return order, false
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
