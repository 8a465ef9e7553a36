package protocol

import (
	"bytes"
	"encoding/json"
)

// The functions of this file walk over JSON that Valid has accepted, in
// place, and so may take its grammar for granted.

// Elements calls found for each element of an array, in order. It reports
// whether the text is an array.
func Elements(text []byte, found func(value []byte)) bool {
	i := skipBlanks(text, 0)
	if i >= len(text) || text[i] != '[' {
		return false
	}
	for i = skipBlanks(text, i+1); i < len(text) && text[i] != ']'; {
		end := skipValue(text, i)
		found(text[i:end])
		if i = skipBlanks(text, end); i < len(text) && text[i] == ',' {
			i = skipBlanks(text, i+1)
		}
	}
	return true
}

func skipBlanks(text []byte, i int) int {
	for i < len(text) && (text[i] == ' ' || text[i] == '\t' || text[i] == '\n' || text[i] == '\r') {
		i++
	}
	return i
}

// endsScalar has the characters that can follow a number, true, false or null.
var endsScalar = [256]bool{' ': true, '\t': true, '\n': true, '\r': true, ',': true, ':': true, ']': true, '}': true}

// skipValue returns the end of the value that begins at i.
func skipValue(text []byte, i int) int {
	depth := 0
	for i < len(text) {
		switch text[i] {
		case '"':
			i = skipText(text, i+1)
		case '{', '[':
			depth++
			i++
			continue
		case '}', ']':
			depth--
			i++
		case ',', ':', ' ', '\t', '\n', '\r':
			i++
			continue
		default:
			for i < len(text) && !endsScalar[text[i]] {
				i++
			}
		}
		if depth == 0 {
			break
		}
	}
	return min(i, len(text))
}

// skipText returns the end of the text whose opening quote is before i.
func skipText(text []byte, i int) int {
	if n := bytes.IndexByte(text[i:], '"'); n >= 0 && text[i+n-1] != '\\' {
		return i + n + 1
	}
	end, _ := validText(text, i)
	return end
}

// unquote returns what a JSON string says.
func unquote(text []byte) string { return string(unquoted(text)) }

// unquoted is unquote that copies only a string with escapes.
func unquoted(text []byte) []byte {
	if len(text) >= 2 && bytes.IndexByte(text, '\\') < 0 {
		return text[1 : len(text)-1]
	}
	var s string
	_ = json.Unmarshal(text, &s) // it is valid
	return []byte(s)
}

// word returns b as a string, which is not made anew for the most frequent ones.
func word(b []byte) string {
	if len(b) < len(words) {
		for _, w := range words[len(b)] {
			if w[0] == b[0] && w == string(b) {
				return w
			}
		}
	}
	return string(b)
}

// words are those, by length.
var words = [...][]string{
	2: {"op", "id"},
	3: {"key", OpAck, "ttl", "num"},
	4: {"body", OpTask, OpDone},
	5: {"queue", OpReply},
	6: {"source", OpNotify},
	7: {OpRequest},
	8: {OpAccepted},
}
