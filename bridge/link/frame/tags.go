package frame

import "callboard/internal/cborhead"

// A CBOR tag precedes each definition that later data may refer to by number.
const (
	tagName = cborhead.Tag | (6 + iota)
	tagEpoch
	tagKey
	tagPath
	tagReading
)

// tag consumes the tag of a definition.
func (in *input) tag(tag byte, what string) {
	if got := in.peek(); got != tag {
		in.fail("0x%02x; expected %s", got, what)
		return
	}
	in.at++
}
