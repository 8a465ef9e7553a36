package protocol

import (
	"bytes"
	"iter"
)

// FilledOwners yields each owner of a list, with its object as a part of filled, which AppendJSON has written.
// A receiver can thus decode the short Text, and need not read the numbers again.
func (f PackedFrame) FilledOwners(filled []byte) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		growth := 0 // bytes of the lists so far
		for rest := f.Lists; len(rest) > 0; {
			first := rest[0]
			from := first.object.from + growth
			for len(rest) > 0 && rest[0].Owner == first.Owner {
				growth += bytes.IndexByte(filled[rest[0].offset+growth:], ']')
				rest = rest[1:]
			}
			to := first.object.to + growth
			if !yield(first.Owner, filled[from:to:to]) {
				return
			}
		}
	}
}
