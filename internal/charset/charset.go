// Package charset converts text files to UTF-8. A byte order mark selects UTF-8,
// UTF-16LE or UTF-16BE, and a file without one is UTF-8. Binary data must bypass
// this package, because it can start with the bytes of a mark.
//
// It is separate from package problem so that the Go client does not depend on
// golang.org/x/text.
package charset

import (
	"bytes"
	"io"
	"unicode/utf8"

	"callboard/internal/problem"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// MaxMark is the length of the longest byte order mark, in bytes.
const MaxMark = 3

// The encodings that Marked returns, as messages name them.
const (
	UTF8  = "UTF-8 with a byte order mark"
	UTF16 = "UTF-16"
)

// Messages for text that cannot be read.
const (
	NULMessage          = "found a NUL byte: the file is binary, or UTF-16 without a byte order mark"
	InvalidUTF16Message = "found an invalid UTF-16 character: the file is damaged or truncated"
)

func newDecoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// NewReader converts a stream, and removes its byte order mark. Invalid UTF-8 is
// unchanged, and invalid UTF-16 becomes U+FFFD.
func NewReader(r io.Reader) io.Reader { return transform.NewReader(r, newDecoder()) }

// Convert is NewReader for bytes. Use it to recognize a file, and Decode to read values.
func Convert(data []byte) []byte {
	text, _, _ := transform.Bytes(newDecoder(), data) // this decoder has no errors
	return text
}

// Marked returns the encoding that the byte order mark of data selects, or "" if there
// is no mark.
func Marked(data []byte) string {
	head := data[:min(len(data), MaxMark)]
	switch {
	case bytes.Equal(Convert(head), head):
		return ""
	case utf8.Valid(head):
		return UTF8
	}
	return UTF16
}

// Decode converts the contents of the named file. It reports a NUL byte, invalid UTF-16
// and a repeated mark, each of which would change a value without being visible.
func Decode(name string, data []byte) ([]byte, *problem.Problem) {
	text := Convert(data)
	if at := bytes.IndexByte(text, 0); at >= 0 {
		return nil, problemAfter(name, text[:at], NULMessage)
	}
	if at := bytes.IndexRune(text, utf8.RuneError); at >= 0 && Marked(data) == UTF16 {
		return nil, problemAfter(name, text[:at], InvalidUTF16Message)
	}
	if Marked(text) != "" {
		return nil, problemAfter(name, nil, "found a second byte order mark")
	}
	return text, nil
}

// problemAfter returns a problem at the character that follows before.
func problemAfter(name string, before []byte, message string) *problem.Problem {
	lineStart := bytes.LastIndexByte(before, '\n') + 1
	place := problem.Place{
		File:   name,
		Line:   1 + bytes.Count(before, []byte("\n")),
		Column: 1 + utf8.RuneCount(before[lineStart:]),
	}
	return &problem.Problem{Place: place, Message: message}
}
