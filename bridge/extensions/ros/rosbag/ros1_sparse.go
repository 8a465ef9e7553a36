package rosbag

import "callboard/internal/mcap/sparse"

const indexEntrySize = 12 // bytes of a message's time and offset

// readSparse returns the wanted records of a chunk without reading the others.
// The chunk's index records end at indexEnd. It reports false if the chunk must
// be read whole: to decompress it, to describe its damage, or because its records are small.
func (c *ros1Cursor) readSparse(chunk record, info chunkInfo, indexEnd int64) ([]byte, bool) {
	size := chunk.end - chunk.start
	indexSize := indexEnd - chunk.end
	if string(chunk.get("compression")) != "none" || size < sparse.MinChunk || size > maxData || indexSize <= 0 || indexSize > size {
		return nil, false
	}
	if indexSize/indexEntrySize > size/sparse.MinRecord {
		return nil, false
	}
	if c.fill(&c.body, chunk.end, indexSize) != nil || !c.listMessages(c.body, len(info.topics)) {
		return nil, false
	}
	records, ok := c.sparse.Read(c.in, chunk.start, size)
	return records, ok && c.countWanted(records) == c.sparse.Wanted()
}

// listMessages takes a chunk's index records, one for each connection, and reports whether they are intact.
func (c *ros1Cursor) listMessages(indexes []byte, connections int) bool {
	c.sparse.Entries = c.sparse.Entries[:0]
	for range connections {
		block, rest, _ := cutBlock(indexes)
		entries, rest, ok := cutBlock(rest)
		header := fields(block)
		topic := c.bag.connections[header.number("conn")]
		if !ok || topic == nil || header.number("op") != opIndexData || header.number("count")*indexEntrySize != int64(len(entries)) {
			return false
		}
		wanted := c.wanted[topic]
		for ; len(entries) > 0; entries = entries[indexEntrySize:] {
			c.sparse.Entries = append(c.sparse.Entries, sparse.Entry{Offset: int64(le.Uint32(entries[8:])), Wanted: wanted})
		}
		indexes = rest
	}
	return len(indexes) == 0
}

// countWanted counts the wanted messages among some records. It returns -1 if they are malformed.
func (c *ros1Cursor) countWanted(records []byte) (count int) {
	for len(records) > 0 {
		block, rest, _ := cutBlock(records)
		_, rest, ok := cutBlock(rest)
		header := fields(block)
		op := header.number("op")
		if !ok || op != opMessage && op != opConnection {
			return -1
		}
		if op == opMessage && c.wanted[c.bag.connections[header.number("conn")]] {
			count++
		}
		records = rest
	}
	return count
}
