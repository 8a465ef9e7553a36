// Package bagtest generates small ROS bags for tests.
package bagtest

import (
	"bytes"
	"encoding/binary"
	"slices"

	"callboard/internal/mcap"
)

// Message is a serialized message.
type Message struct {
	Topic, Type string
	Time        int64 // ns
	Data        []byte
}

// connection identifies the message's connection or channel.
func (m Message) connection() string { return m.Topic + " " + m.Type }

// ROS1 returns an indexed, uncompressed ROS 1 bag.
func ROS1(messages ...Message) []byte {
	return CompressedROS1("none", bytes.Clone, messages...)
}

// CompressedROS1 returns a ROS 1 bag with four messages per chunk. It has a chunk
// index but no message indexes.
func CompressedROS1(compression string, compress func([]byte) []byte, messages ...Message) []byte {
	return ros1(compression, compress, 4, false, messages)
}

// IndexedROS1 returns an uncompressed ROS 1 bag of one chunk with message indexes.
func IndexedROS1(messages ...Message) []byte {
	return ros1("none", bytes.Clone, len(messages), true, messages)
}

func ros1(compression string, compress func([]byte) []byte, perChunk int, indexed bool, messages []Message) []byte {
	ids, chunks := map[string]int{}, 0
	head := func(index int) string {
		return "#ROSBAG V2.0\n" + record("    ", "op=\x03", "index_pos="+u32(index)+u32(0), "conn_count="+u32(len(ids)), "chunk_count="+u32(chunks))
	}
	out := []byte(head(0))
	var connections, infos []byte
	for group := range slices.Chunk(messages, perChunk) {
		var chunk []byte
		counts := map[int]int{}
		entries := map[int]string{}
		start, end := group[0].Time, group[0].Time
		for _, m := range group {
			id, ok := ids[m.connection()]
			if !ok {
				id = len(ids)
				ids[m.connection()] = id
				r := record(block("type="+m.Type), "op=\x07", "conn="+u32(id), "topic="+m.Topic)
				chunk, connections = append(chunk, r...), append(connections, r...)
			}
			entries[id] += stamp(m.Time) + u32(len(chunk))
			chunk = append(chunk, record(string(m.Data), "op=\x02", "conn="+u32(id), "time="+stamp(m.Time))...)
			counts[id]++
			start, end = min(start, m.Time), max(end, m.Time)
		}
		list := ""
		for id := range len(ids) {
			if counts[id] > 0 {
				list += u32(id) + u32(counts[id])
			}
		}
		infos = append(infos, record(list, "op=\x06", "ver="+u32(1), "chunk_pos="+u32(len(out))+u32(0), "start_time="+stamp(start), "end_time="+stamp(end), "count="+u32(len(counts)))...)
		out = append(out, record(string(compress(chunk)), "op=\x05", "compression="+compression, "size="+u32(len(chunk)))...)
		for id := range len(ids) {
			if indexed && counts[id] > 0 {
				out = append(out, record(entries[id], "op=\x04", "ver="+u32(1), "conn="+u32(id), "count="+u32(counts[id]))...)
			}
		}
		chunks++
	}
	copy(out, head(len(out)))
	return slices.Concat(out, connections, infos)
}

func u32(n int) string      { return string(binary.LittleEndian.AppendUint32(nil, uint32(n))) }
func stamp(ns int64) string { return u32(int(ns/1e9)) + u32(int(ns%1e9)) }
func block(s string) string { return u32(len(s)) + s }

func record(data string, fields ...string) string {
	header := ""
	for _, f := range fields {
		header += block(f)
	}
	return block(header) + block(data)
}

// MCAP returns an MCAP bag whose messages have the encoding "ros1" or "cdr".
func MCAP(encoding string, messages ...Message) []byte {
	return ChunkedMCAP(encoding, 256, messages...)
}

// ChunkedMCAP is MCAP with chunks of about chunkSize bytes.
func ChunkedMCAP(encoding string, chunkSize int, messages ...Message) []byte {
	return CompressedMCAP(encoding, mcap.None, chunkSize, messages...)
}

// CompressedMCAP is ChunkedMCAP with a compression of package mcap.
func CompressedMCAP(encoding, compression string, chunkSize int, messages ...Message) []byte {
	profile := map[string]string{"ros1": "ros1", "cdr": "ros2"}[encoding]
	var out bytes.Buffer
	w, err := mcap.NewWriter(mcap.WriterConfig{W: &out, Profile: profile, Compression: compression, ChunkSize: chunkSize})
	check(err)
	ids := map[string]uint16{}
	for _, m := range messages {
		if _, ok := ids[m.connection()]; !ok {
			schema, err := w.AddSchema(mcap.Schema{Name: m.Type, Encoding: profile + "msg"})
			check(err)
			ids[m.connection()], err = w.AddChannel(mcap.Channel{SchemaID: schema, Topic: m.Topic, Encoding: encoding})
			check(err)
		}
		check(w.Write(mcap.Message{ChannelID: ids[m.connection()], LogTime: uint64(m.Time), Data: m.Data}))
	}
	check(w.Close())
	return out.Bytes()
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
