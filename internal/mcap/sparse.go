package mcap

import (
	"encoding/binary"

	"callboard/internal/mcap/sparse"
)

// plainChunkHead is the size of an uncompressed chunk before its records.
const plainChunkHead = recordHead + 8 + 8 + 8 + 4 + 4 + 8

// readSparse returns the wanted records of a chunk without reading the others. It
// reports false if the chunk must be read whole: to decompress it, to check its
// CRC, to describe its damage, or because its records are small.
func (s *Selected) readSparse(x *ChunkIndex) ([]byte, bool) {
	size := x.UncompressedSize
	if x.Compression != "" || size < sparse.MinChunk || size > maxChunk || x.Length != plainChunkHead+size {
		return nil, false
	}
	if x.IndexLength/indexEntry > size/sparse.MinRecord {
		return nil, false
	}
	head, err := s.summary.bytesInto(s.buf, x.Offset, plainChunkHead)
	if err != nil {
		return nil, false
	}
	s.buf = head
	c := cursor{b: head}
	op := Opcode(c.u8(""))
	length := c.u64("")
	c.take(3*8, "") // start, end and size
	crc := c.u32("")
	if op != opChunk || length != x.Length-recordHead || crc != 0 || !s.readMessageIndexes(x) {
		return nil, false
	}
	b, ok := s.sparse.Read(s.summary.r, int64(x.Offset)+plainChunkHead, int64(size))
	return b, ok && s.countWanted(b) == s.sparse.Wanted()
}

// readMessageIndexes lists the messages of a chunk, and reports whether its indexes are intact.
func (s *Selected) readMessageIndexes(x *ChunkIndex) bool {
	b, err := s.summary.bytesInto(s.buf, x.Offset+x.Length, x.IndexLength)
	if err != nil || len(x.MessageIndexes) == 0 {
		return false
	}
	s.buf = b
	s.sparse.Entries = s.sparse.Entries[:0]
	c := cursor{b: b}
	for range x.MessageIndexes {
		op := Opcode(c.u8(""))
		index := cursor{b: c.take(c.u64(""), "")}
		channel := index.u16("")
		entries := index.short("")
		if _, listed := x.MessageIndexes[channel]; !listed || op != opMessageIndex || index.fault != "" {
			return false
		}
		wanted := s.wanted.has(channel)
		for ; len(entries) >= indexEntry; entries = entries[indexEntry:] {
			offset := int64(binary.LittleEndian.Uint64(entries[8:]))
			s.sparse.Entries = append(s.sparse.Entries, sparse.Entry{Offset: offset, Wanted: wanted})
		}
	}
	return true
}

// countWanted counts the wanted messages among some records. It returns -1 if they are malformed.
func (s *Selected) countWanted(b []byte) (count int) {
	for c := (cursor{b: b}); c.at < len(b); {
		op := Opcode(c.u8(""))
		content := cursor{b: c.take(c.u64(""), "")}
		if op == 0 || c.fault != "" {
			return -1
		}
		if op == opMessage && s.wanted.has(content.u16("")) {
			count++
		}
	}
	return count
}
