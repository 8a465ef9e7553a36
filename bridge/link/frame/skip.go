package frame

import (
	"callboard/bridge/overlay/api"
	"callboard/internal/cborhead"
)

// A CBOR tag precedes each definition that later data may refer to by number. A decoder
// therefore finds the definitions inside fields and messages that it does not know.
const (
	tagName = cborhead.Tag | (6 + iota)
	tagEpoch
	tagKey
	tagPath
	tagReading
)

// absent is CBOR's undefined. It fills the position of a field that the sender does not have.
const absent = 0xf7

// maxDepth bounds the nesting of unknown data.
const maxDepth = 24

// tag consumes the tag of a definition.
func (in *input) tag(tag byte, what string) {
	if got := in.peek(); got != tag {
		in.fail("0x%02x; expected %s", got, what)
		return
	}
	in.at++
}

// has advances to the next of a struct's remaining fields and reports whether it has a value.
func (in *input) has(left *uint64) bool {
	if *left == 0 {
		return false
	}
	*left--
	if in.at < len(in.data) && in.data[in.at] == absent {
		in.at++
		return false
	}
	return true
}

// skip discards n items, but records the definitions in them.
func (d *Decoder) skip(n uint64) {
	for ; n > 0 && d.err == nil; n-- {
		d.skipItem()
	}
}

func (d *Decoder) skipItem() {
	if d.depth == maxDepth {
		d.fail("unknown data is nested more than %d deep", maxDepth)
		return
	}
	d.depth++
	switch first := d.peek(); first {
	case tagName:
		d.name()
	case tagEpoch:
		d.epoch()
	case tagKey:
		d.key(new(api.Key))
	case tagPath:
		d.path(new([]api.BrokerID))
	case tagReading:
		d.reading()
	case cborhead.False, cborhead.True, cborhead.Null, absent:
		d.at++
	case cborhead.Float32, cborhead.Float64:
		d.float()
	default:
		switch major := first & cborhead.Major; major {
		case cborhead.Uint, cborhead.Negative:
			d.head(major, "a number")
		case cborhead.Bytes, cborhead.Text:
			d.raw(major, "a string")
		case cborhead.Array:
			d.skip(d.head(major, "an array"))
		default:
			d.fail("0x%02x; expected a number, string, array, simple value or definition", first)
		}
	}
	d.depth--
}
