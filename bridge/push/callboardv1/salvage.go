package callboardv1

import (
	"bytes"
	"encoding/json"
)

// salvageID returns the id of a message that could not be decoded, or "". Without the id,
// a client cannot match the error to its call, which would wait forever. The text may be
// invalid JSON, of any depth.
func salvageID(text []byte) string {
	const blanks = " \t\r\n"
	depth := 0
	for len(text) > 0 {
		length := 1
		switch text[0] {
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		case '"':
			length = stringLength(text)
		}
		isID := depth == 1 && string(text[:length]) == `"id"`
		text = bytes.TrimLeft(text[length:], blanks)
		if !isID || !bytes.HasPrefix(text, []byte(":")) {
			continue
		}
		value := bytes.TrimLeft(text[1:], blanks)
		var id string
		if json.Unmarshal(value[:stringLength(value)], &id) != nil {
			return ""
		}
		return id
	}
	return ""
}

// stringLength returns the length of the string at the start of text, with its quotes.
func stringLength(text []byte) int {
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return len(text)
}
