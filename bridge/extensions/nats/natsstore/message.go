package natsstore

import (
	"encoding/binary"
	"fmt"

	"callboard/bridge/store"
)

// A message is a header and records as the spool encodes them. The header is the
// spool's format version, the kind, the term (8 bytes) and the index (8).
const headerSize = 18

// kind is what a message is to its term.
type kind byte

const (
	kindBegin kind = iota + 1 // the term begins, and all before have ended
	kindPart                  // of a batch that is too large for one message
	kindBatch                 // a batch, or its last part
)

// header names a message: no other has the same.
type header struct {
	kind  kind
	term  uint64 // drawn at random
	index uint64 // within the term, from 0
}

// with returns the message that has this header and a body.
func (h header) with(body []byte) []byte {
	b := append(make([]byte, 0, headerSize+len(body)), store.FormatVersion, byte(h.kind))
	b = binary.BigEndian.AppendUint64(b, h.term)
	b = binary.BigEndian.AppendUint64(b, h.index)
	return append(b, body...)
}

func parse(message []byte) (h header, body []byte, err error) {
	if len(message) < headerSize || kind(message[1]) < kindBegin || kind(message[1]) > kindBatch {
		return h, nil, fmt.Errorf("it was not written by a broker; expected a stream with no other writers")
	}
	if v := message[0]; v < store.OldestVersion || v > store.FormatVersion {
		return h, nil, fmt.Errorf("its format is version %d, and this program reads versions %d to %d; expected the program that wrote it, or a newer one",
			v, store.OldestVersion, store.FormatVersion)
	}
	return header{kind(message[1]), binary.BigEndian.Uint64(message[2:]), binary.BigEndian.Uint64(message[10:])}, message[headerSize:], nil
}

// position is how far the stream has been read.
type position struct {
	sequence uint64 // of the last message
	last     header // of that message
	counted  header // of the last message that counted
	parts    []byte // of a batch that is not whole yet
}

// next returns the position behind the next message, and the batch that the message
// completes, if it does. A message counts if it begins a term, or is the next one of
// the term that began last. Others are strays (DESIGN.md).
func (p position) next(h header, body []byte) (_ position, batch []byte, whole bool) {
	p.sequence, p.last = p.sequence+1, h
	switch {
	case h.kind == kindBegin:
		p.counted, p.parts = h, nil
	case h.term != p.counted.term || h.index != p.counted.index+1:
	case h.kind == kindPart:
		p.counted, p.parts = h, append(p.parts, body...)
	default:
		if p.parts != nil {
			body = append(p.parts, body...)
		}
		p.counted, p.parts = h, nil
		return p, body, true
	}
	return p, nil, false
}
