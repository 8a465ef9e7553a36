package rosbag

import (
	"errors"
	"fmt"
)

// ros1Bag is a ROS 1 bag of format 2.0.
type ros1Bag struct {
	source
	contents
	topics      catalog
	connections map[int64]*Topic
	start       int64 // of the first record after the bag header
	index       int64 // where the index starts; 0 if it is missing or damaged
	chunks      []chunkInfo
}

// chunkInfo is a chunk's entry in the index.
type chunkInfo struct {
	offset     int64
	start, end int64 // times
	topics     []*Topic
}

func loadROS1(s source, topics catalog) (part, error) {
	name := s.name
	b := &ros1Bag{source: s, topics: topics, connections: map[int64]*Topic{}}
	c, err := b.open(nil)
	if err != nil {
		return nil, err
	}
	defer c.close()
	const first = int64(len(ros1Magic))
	var magic []byte
	if err := c.fill(&magic, 0, min(first, c.size)); err != nil {
		return nil, err
	}
	if string(magic) != ros1Magic {
		return nil, atByte(name, 0, fmt.Sprintf("the file begins with %q, expected %q (rosbag fix converts older bags)", magic, ros1Magic))
	}
	head, err := c.record(first)
	switch {
	case err == errCut:
		return nil, truncated(name, c.size, "within the bag header")
	case err != nil:
		return nil, atByte(name, first, err.Error())
	case head.op != opBagHeader:
		return nil, atByte(name, first, "the bag header is missing")
	case len(head.get("encryptor")) > 0 && string(head.get("encryptor")) != "rosbag/NoEncryptor":
		return nil, atByte(name, first, "the bag is encrypted; run rosbag decrypt first")
	}
	b.start, c.at = head.end, head.end
	if b.readIndex(&c.recordFile, head) {
		return b, nil
	}
	b.contents, err = count(c)
	return b, err
}

// readIndex takes the topics and counts from the index, if it is intact.
func (b *ros1Bag) readIndex(f *recordFile, head record) bool {
	index, total := head.number("index_pos"), head.number("chunk_count")
	if index < b.start || index > f.size {
		return false
	}
	var chunks []chunkInfo
	counts := map[*Topic]int64{}
	for at, last := index, b.start-1; int64(len(chunks)) != total; {
		r, err := f.record(at)
		if err != nil {
			return false
		}
		data, err := f.data(r)
		if err != nil || r.op == opConnection && b.connect(r.fields, data) != nil {
			return false
		}
		if at = r.end; r.op != opChunkInfo {
			continue
		}
		info := chunkInfo{offset: r.number("chunk_pos"), start: r.time("start_time"), end: r.time("end_time")}
		if info.offset <= last || info.offset >= index {
			return false
		}
		for ; len(data) >= 8; data = data[8:] {
			t := b.connections[int64(le.Uint32(data))]
			if t == nil {
				return false
			}
			counts[t] += int64(le.Uint32(data[4:]))
			info.topics = append(info.topics, t)
		}
		chunks, last = append(chunks, info), info.offset
	}
	if total == 0 && index != b.start {
		return false
	}
	for t, n := range counts {
		t.Count += n
	}
	for i := 1; i < len(chunks); i++ {
		b.unordered = b.unordered || chunks[i].start+maxOverlap < chunks[i-1].end
	}
	b.index, b.chunks = index, chunks
	return true
}

// connect registers a connection record.
func (b *ros1Bag) connect(header, data fields) error {
	id, name := header.number("conn"), header.get("topic")
	switch {
	case id < 0 || name == nil:
		return errors.New("a connection record has no conn or topic field")
	case b.connections[id] != nil:
		return nil
	case len(b.connections) == maxTopics:
		return fmt.Errorf("the bag has more than %d connections", maxTopics)
	}
	t, err := b.topics.topic(string(name), string(data.get("type")), "ros1", string(data.get("message_definition")))
	if err == nil {
		b.connections[id] = t
	}
	return err
}

func (b *ros1Bag) read(wanted selection) (cursor, error) { return b.inOrder(wanted, b.openOrdered) }

func (b *ros1Bag) openOrdered(wanted selection, _ int) (cursor, error) {
	c, err := b.open(wanted)
	if err != nil {
		return nil, err
	}
	return inTimeOrder(b.name, c), nil
}

func (b *ros1Bag) open(wanted selection) (*ros1Cursor, error) {
	f, size, err := openFile(b.path)
	if err != nil {
		return nil, err
	}
	return &ros1Cursor{recordFile: recordFile{in: f, size: size}, file: f, bag: b, wanted: wanted, at: b.start, chunks: b.chunks}, nil
}
