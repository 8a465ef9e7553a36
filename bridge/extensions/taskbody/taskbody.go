// Package taskbody converts between byte streams and the JSON bodies and results of tasks.
package taskbody

import (
	"bytes"
	"encoding/json"
	"unicode/utf8"

	callboard "callboard/clients/go"
	"callboard/subscribe/protocol"
)

// envelope is the room left in a message for the fields around a body, in bytes.
const envelope = 2 << 10

// IsText reports whether data is UTF-8 without NUL bytes.
func IsText(data []byte) bool { return utf8.Valid(data) && bytes.IndexByte(data, 0) < 0 }

// Trim removes the final newline of text. It leaves other data unchanged.
func Trim(data []byte) []byte {
	if IsText(data) {
		return bytes.TrimSuffix(data, []byte("\n"))
	}
	return data
}

// Encode returns data as JSON if it parses, as a string if a string can carry it, and
// otherwise as bytes. Strings are preferred because every peer can read them.
func Encode(data []byte) any {
	switch {
	case !utf8.Valid(data):
		return callboard.Bytes(data)
	case json.Valid(data):
		return json.RawMessage(data)
	}
	quoted, _ := json.Marshal(string(data)) // cannot fail
	if len(quoted) > protocol.MaxMessage-envelope && !IsText(data) {
		return callboard.Bytes(data) // an escaped NUL takes six bytes
	}
	return json.RawMessage(quoted)
}

// Decode returns the content of bytes or a string, and any other value as JSON.
// Nothing, not even a newline, may be added to binary data.
func Decode(value json.RawMessage) (data []byte, binary bool) {
	if len(value) == 0 || string(value) == "null" {
		return []byte("null"), false
	}
	var content callboard.Bytes
	if json.Unmarshal(value, &content) != nil {
		return value, false
	}
	return content, bytes.TrimSpace(value)[0] == '{' || !IsText(content)
}
