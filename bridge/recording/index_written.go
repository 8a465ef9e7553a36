package recording

import (
	"encoding/json"
	"io"

	"callboard/internal/mcap"
	"callboard/player"
)

// writtenIndex indexes a file as it is written. It decodes the messages as a reader will, so both get the same index.
type writtenIndex struct {
	indexer *indexer // nil: a reader may get another index
	decoder *mcapSource
	message mcap.Message // the latest
	isTaken bool         // by decoder
	chunk   int64        // its number in groupRun, which stands for an offset until the end
}

func newWrittenIndex() *writtenIndex {
	file := &File{format: MCAP}
	x := &writtenIndex{indexer: newIndexer(file), decoder: newMCAPDecoder(file, Options{Want: isOdometry})}
	x.indexer.beginPart(file)
	x.decoder.in = x
	x.decoder.ahead = map[string]map[place]*player.Device{}
	return x
}

// addChannel takes a channel of groupRun.
func (x *writtenIndex) addChannel(id uint16, c *mcap.Channel, schema string) {
	if x.decoder.meet(id, c, &mcap.Schema{Name: schema}) != nil {
		x.indexer = nil
	}
}

// add takes a message that has been written into a chunk.
func (x *writtenIndex) add(m mcap.Message, chunk int) {
	if x.indexer == nil {
		return
	}
	x.message = m
	x.isTaken = false
	x.chunk = int64(chunk)
	for {
		rec, err := x.decoder.next()
		if err == io.EOF {
			return
		}
		// For a message without a session, a reader looks ahead.
		if err != nil || rec.Odd != nil || rec.Kind == Up && x.decoder.waiting {
			x.indexer = nil
			return
		}
		x.indexer.take(rec)
	}
}

// Next implements messages, as do Offset and Close.
func (x *writtenIndex) Next() (*mcap.Message, error) {
	if x.isTaken {
		return nil, io.EOF
	}
	x.isTaken = true
	return &x.message, nil
}

func (x *writtenIndex) Offset() (offset, within int64) { return x.chunk, 0 }

func (x *writtenIndex) Close() {}

// writeTo follows the last chunk. It leaves out an index that JSON cannot hold, as with a stamp that is NaN.
func (x *writtenIndex) writeTo(out *mcap.Writer) error {
	if x.indexer == nil || x.indexer.part.out.Messages == 0 {
		return nil
	}
	index := x.indexer.end()
	offsets := out.ChunkOffsets(groupRun)
	for i := range index.Parts[0].Chunks {
		chunk := &index.Parts[0].Chunks[i]
		chunk.Offset = offsets[chunk.Offset]
	}
	for _, s := range index.Segments {
		if s.Last.Part == 0 {
			s.Last.At = offsets[s.Last.At]
		}
	}
	text, err := json.Marshal(storedIndex{Version: indexVersion, Seal: out.Seal(), Index: index})
	if err != nil {
		return nil
	}
	return out.WriteMetadata(mcap.Metadata{Name: indexMetadata, Metadata: map[string]string{clipKey: string(text)}})
}
