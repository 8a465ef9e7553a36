package rosbag

import (
	"bytes"
	"compress/bzip2"
	"fmt"
	"io"
	"slices"

	"github.com/pierrec/lz4/v4"

	"callboard/internal/mcap/sparse"
	"callboard/internal/problem"
)

// ros1Cursor follows the index of a ROS 1 bag, or scans a bag without one.
type ros1Cursor struct {
	recordFile
	file   io.Closer
	bag    *ros1Bag
	wanted selection // nil selects all topics

	chunks    []chunkInfo // not read yet
	place, at int64       // of the current and the next top-level record
	records   []byte      // the rest of the current chunk
	partial   bool        // the file ends within the current chunk
	done      bool

	sparse   sparse.Reader
	unpacked bytes.Buffer
	lz4      *lz4.Reader
}

func (c *ros1Cursor) close()            { c.file.Close() }
func (c *ros1Cursor) offset() int64     { return c.place }
func (c *ros1Cursor) progress() float64 { return float64(c.place) / float64(max(1, c.size)) }

func (c *ros1Cursor) problem(message string) *problem.Problem {
	return atByte(c.bag.name, c.place, message)
}

func (c *ros1Cursor) next() (m Message, err error) {
	for m.Topic == nil && err == nil {
		switch {
		case len(c.records) > 0:
			m, err = c.fromChunk()
		case c.done:
			return m, io.EOF
		case c.bag.index != 0:
			err = c.followIndex()
		default:
			m, err = c.scan()
		}
	}
	if err != nil && !isProblem(err) {
		err = c.problem(err.Error())
	}
	return m, err
}

func (c *ros1Cursor) fromChunk() (Message, error) {
	header, rest, _ := cutBlock(c.records)
	data, rest, ok := cutBlock(rest)
	c.records = rest
	switch {
	case ok:
		return c.take(header, data)
	case c.partial:
		return Message{}, nil
	}
	return Message{}, c.problem("a record extends beyond its chunk")
}

// take handles a record. The result has a Topic if it is a selected message.
func (c *ros1Cursor) take(header fields, data []byte) (Message, error) {
	h := header.recordHeader()
	switch number(h.op) {
	case opConnection:
		return Message{}, c.bag.connect(header, data)
	case opMessage:
		t := c.bag.connections[number(h.conn)]
		if t == nil {
			return Message{}, fmt.Errorf("a message belongs to the undefined connection %d", number(h.conn))
		}
		if c.wanted != nil && !c.wanted[t] {
			return Message{}, nil
		}
		if time := nanoseconds(h.time); time >= 0 {
			return Message{Topic: t, Time: time, Data: data}, nil
		}
	}
	c.records = nil
	return Message{}, errHeader
}

// followIndex loads the next chunk if it has a selected topic.
func (c *ros1Cursor) followIndex() error {
	if c.done = len(c.chunks) == 0; c.done {
		return nil
	}
	info := c.chunks[0]
	c.chunks, c.place = c.chunks[1:], info.offset
	if !slices.ContainsFunc(info.topics, func(t *Topic) bool { return c.wanted[t] }) {
		return nil
	}
	r, err := c.record(info.offset)
	if err != nil {
		return err
	}
	if r.op != opChunk || r.end > c.bag.index {
		return c.problem("the index lists a chunk here, but the record is not a valid chunk")
	}
	indexEnd := c.bag.index
	if len(c.chunks) > 0 {
		indexEnd = c.chunks[0].offset
	}
	if records, ok := c.readSparse(r, info, indexEnd); ok {
		c.records = records
		return nil
	}
	return c.unpack(r)
}

// scan reads the next top-level record.
func (c *ros1Cursor) scan() (Message, error) {
	switch {
	case c.partial:
		return c.end("within a chunk")
	case c.at == c.size:
		return c.end("without a complete index")
	}
	c.place = c.at
	r, err := c.record(c.at)
	if err == errCut || r.op != opChunk && r.end > c.size {
		return c.end("within a record")
	} else if err != nil {
		c.done = true
		return Message{}, fmt.Errorf("%w; the rest of the file is skipped", err)
	}
	c.at = r.end
	switch r.op {
	case opChunk:
		// The recorder fills in a chunk's sizes when it closes the chunk. Until
		// then, uncompressed records appear to be at the top level.
		if r.end > c.size || r.end == r.start && string(r.get("compression")) != "none" {
			c.partial, r.end = true, c.size
		}
		return Message{}, c.unpack(r)
	case opConnection, opMessage:
		data, err := c.data(r)
		if err != nil {
			return Message{}, err
		}
		return c.take(r.fields, data)
	}
	return Message{}, nil
}

func (c *ros1Cursor) end(where string) (Message, error) {
	c.done = true
	return Message{}, truncated(c.bag.name, c.size, where)
}

// unpack loads the records of a chunk.
func (c *ros1Cursor) unpack(r record) error {
	data, err := c.data(r)
	if err != nil {
		return err
	}
	var in io.Reader
	switch compression := r.get("compression"); string(compression) {
	case "none":
		c.records = data
		return nil
	case "bz2":
		in = bzip2.NewReader(bytes.NewReader(data))
	case "lz4":
		if c.lz4 == nil {
			c.lz4 = lz4.NewReader(nil)
		}
		c.lz4.Reset(bytes.NewReader(data))
		in = c.lz4
	default:
		return fmt.Errorf("the chunk's compression is %.40q, expected none, bz2 or lz4", compression)
	}
	size := r.number("size")
	if size < 0 || size > maxData {
		return fmt.Errorf("the chunk's size is %d, expected 0 to %d bytes", size, maxData)
	}
	if size == 0 && c.partial {
		size = maxData
	}
	c.unpacked.Reset()
	switch n, err := c.unpacked.ReadFrom(io.LimitReader(in, size+1)); {
	case c.partial: // keep the complete blocks
	case err != nil:
		return fmt.Errorf("decompressing the chunk: %v", err)
	case n != size:
		return fmt.Errorf("the chunk does not decompress to its declared %d bytes", size)
	}
	c.records = c.unpacked.Bytes()
	return nil
}
