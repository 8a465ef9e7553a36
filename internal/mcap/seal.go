package mcap

import (
	"hash/crc32"
	"io"
)

// Seal identifies the chunks of a file, so that a description of them can be recognized as outdated.
type Seal struct {
	Layout uint32 `json:"layout"` // CRC-32 of the chunk indexes; see Summary.Layout
	Length int64  `json:"length"` // bytes, from the start of the file
	CRC    uint32 `json:"crc"`    // of those
}

// Seal returns the seal of what has been written. Call Flush first.
func (w *Writer) Seal() Seal {
	return Seal{Layout: crc32.ChecksumIEEE(w.index), Length: int64(w.at), CRC: w.crc}
}

// ChunkOffsets returns the offsets of a group's chunks that have been written. The caller must not change them.
func (w *Writer) ChunkOffsets(group int) []int64 { return w.offsets[group] }

// IsIntact reads a file, and reports whether it has the sealed bytes.
func (s Seal) IsIntact(file io.ReaderAt) bool {
	sum := crc32.NewIEEE()
	read, err := io.CopyBuffer(sum, io.NewSectionReader(file, 0, s.Length), make([]byte, 256<<10))
	return err == nil && read == s.Length && sum.Sum32() == s.CRC
}
