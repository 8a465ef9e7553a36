package carmen

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"regexp"
	"slices"

	"callboard/internal/problem"
)

const (
	maxLine   = 1 << 20 // bytes
	maxName   = 64      // bytes of a tag or a parameter's name
	maxTags   = 100
	maxParams = 10_000
)

var (
	byteOrderMark = []byte("\ufeff")
	signature     = regexp.MustCompile(`^[ \t]*(# CARMEN Logfile|# message formats defined: PARAM|PARAM\s+\w+\s+\S|(ODOM|[FR]LASER|(ROBOT|RAW)LASER\d?)\s+[-+.\d])`)
	tagPattern    = regexp.MustCompile(`^[A-Z][A-Za-z0-9_-]*$`)
)

// Detect reports whether the first bytes of a file belong to a CARMEN log.
func Detect(head []byte) bool {
	for line := range bytes.Lines(bytes.TrimPrefix(head, byteOrderMark)) {
		if bytes.IndexByte(line, 0) >= 0 || bytes.HasPrefix(line, []byte("## Player")) {
			return false
		}
		if signature.Match(line) {
			return true
		}
	}
	return false
}

// lines parses a log line by line.
type lines struct {
	in      *bufio.Reader
	name    string
	number  int
	offset  int64
	split   [][]byte
	params  map[string]float64
	skipped map[string]int // lines by tag
	err     error          // ends the reading

	usesLoggerTime bool       // the last field of a trailer matters
	previousEnding lineEnding // of the latest message
}

func newLines(r io.Reader, name string) *lines {
	return &lines{in: bufio.NewReaderSize(r, maxLine), name: name, params: map[string]float64{}, skipped: map[string]int{}}
}

// next returns the next message as written. Reading continues after a *problem.Problem.
func (l *lines) next() (*Message, error) {
	for l.err == nil {
		start := l.offset
		l.number++
		text, long := l.read()
		var m *Message
		var p *problem.Problem
		if l.number == 1 && bytes.ContainsRune(bytes.TrimSpace(text), '\r') {
			return nil, l.problem(1, "lines end with CR, expected LF or CRLF")
		}
		if long {
			p = l.problem(1, "the line is longer than 1 MiB")
		} else {
			m, p = l.parse(bytes.TrimPrefix(text, byteOrderMark))
		}
		switch {
		case errors.Is(l.err, io.ErrUnexpectedEOF), l.err == io.EOF && (p != nil || l.mayBeCut(text, m)):
			p = l.problem(len(text)+1, "the file is truncated here; the earlier data is intact")
			p.Warning, p.Ends, l.err = true, true, io.EOF
			return nil, p
		case l.err != nil && l.err != io.EOF:
		case p != nil:
			return nil, p
		case m != nil:
			m.Line, m.Offset = l.number, start
			l.previousEnding = l.endingOf(m)
			return m, nil
		}
	}
	return nil, l.err
}

// read returns the next line, or skips it if it is too long.
func (l *lines) read() (text []byte, long bool) {
	for {
		text, l.err = l.in.ReadSlice('\n')
		l.offset += int64(len(text))
		if l.err != bufio.ErrBufferFull {
			return text, long
		}
		long = true
	}
}

func (l *lines) problem(column int, message string) *problem.Problem {
	return &problem.Problem{Place: problem.Place{File: l.name, Line: l.number, Column: column}, Message: message}
}

func (l *lines) parse(text []byte) (*Message, *problem.Problem) {
	l.split = slices.AppendSeq(l.split[:0], bytes.FieldsSeq(text))
	if len(l.split) == 0 || l.split[0][0] == '#' {
		return nil, nil
	}
	tag, f := string(l.split[0]), fields{rest: l.split[1:]}
	m := f.message(tag)
	switch {
	case f.fault != "":
		return nil, l.problem(l.column(text, f.at), tag+": "+f.fault)
	case m != nil:
	case tag == "PARAM":
		name := f.take("name")
		if v, ok := parseFloat(f.take("value")); ok && bounded(v) && len(name) <= maxName && len(l.params) < maxParams {
			l.params[string(name)] = v
		}
	case len(tag) > maxName || !tagPattern.MatchString(tag):
		return nil, l.problem(1, "expected a CARMEN message name, such as FLASER or ODOM")
	case l.skipped[tag] > 0 || len(l.skipped) < maxTags:
		l.skipped[tag]++
	}
	return m, nil
}

// column locates a field within its line; a nil field is the line's end.
func (l *lines) column(text, field []byte) int {
	for i := range text {
		if field != nil && &text[i] == &field[0] {
			return i + 1
		}
	}
	return len(text)
}
