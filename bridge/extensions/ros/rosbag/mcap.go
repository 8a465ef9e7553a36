package rosbag

import (
	"errors"
	"io"
	"math"

	"callboard/internal/mcap"
	"callboard/internal/problem"
)

// mcapBag is an MCAP file.
type mcapBag struct {
	source
	contents
	topics   catalog
	channels map[uint32]*Topic // by ID; maps have no fast path for uint16
	stated   Span
	summary  *mcap.Summary // nil unless it indexes every message
}

func loadMCAP(s source, topics catalog) (part, error) {
	b := &mcapBag{source: s, topics: topics, channels: map[uint32]*Topic{}}
	f, size, err := openFile(s.path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	summary, err := mcap.ReadSummary(f, size, s.name)
	var statedCounts map[uint16]uint64
	if err == nil && summary.Statistics != nil {
		statedCounts = summary.Statistics.ChannelMessages
		b.stated = Span{int64(summary.Statistics.StartTime), int64(summary.Statistics.EndTime)}
	}
	if err != nil || !summary.Complete() || len(summary.Statistics.ChannelMessages) == 0 {
		c, err := b.open(nil, 1)
		if err != nil {
			return nil, err
		}
		defer c.close()
		b.contents, err = count(c)
		b.countUnreadable(statedCounts, size)
		return b, err
	}
	b.summary = summary
	for id, channel := range summary.Channels() {
		if err := b.connect(channel, summary.Schema(channel.SchemaID)); err != nil {
			return nil, inFile(s.name, err.Error())
		}
		b.channels[uint32(id)].Count += int64(min(summary.Statistics.ChannelMessages[id], uint64(size)))
	}
	for i, c := range summary.Chunks[1:] {
		b.unordered = b.unordered || c.EndTime > 0 && c.StartTime+maxOverlap < summary.Chunks[i].EndTime
	}
	return b, nil
}

// countUnreadable adds the messages that the statistics state but the scan has not found.
// Merged topics leave no gap in time where a chunk is damaged, so only the count shows the loss.
func (b *mcapBag) countUnreadable(byChannel map[uint16]uint64, fileSize int64) {
	stated := map[*Topic]int64{}
	for id, n := range byChannel {
		if t := b.channels[uint32(id)]; t != nil {
			stated[t] += int64(min(n, uint64(fileSize)))
		}
	}
	for t, n := range stated {
		t.Count += max(0, n-b.counts[t])
	}
}

func (b *mcapBag) connect(c *mcap.Channel, schema *mcap.Schema) (err error) {
	var kind, definition string
	if schema != nil {
		kind = schema.Name
		if schema.Encoding == "ros1msg" || schema.Encoding == "ros2msg" {
			definition = string(schema.Data)
		}
	}
	b.channels[uint32(c.ID)], err = b.topics.topic(c.Topic, kind, c.Encoding, definition)
	return err
}

func (b *mcapBag) read(wanted selection) (cursor, error) { return b.inOrder(wanted, b.open) }

// open returns one of several cursors that are read together. Each holds a chunk,
// so they share the allowance for highly compressed data, such as a mostly unknown map.
func (b *mcapBag) open(wanted selection, lanes int) (cursor, error) {
	allowance := min(maxData, maxLaneData/lanes)
	f, size, err := openFile(b.path)
	if err != nil {
		return nil, err
	}
	c := &mcapCursor{bag: b, file: f, size: size, wanted: wanted}
	if b.summary != nil {
		isWanted := func(c *mcap.Channel) bool { return wanted[b.channels[uint32(c.ID)]] }
		c.in = b.summary.WithReader(f).Select(mcap.Selection{Channels: isWanted, ChunkAllowance: allowance})
	} else {
		c.in, err = mcap.NewReader(mcap.ReaderConfig{R: f, Name: b.name, ChunkAllowance: allowance})
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return inTimeOrder(b.name, c), nil
}

type mcapCursor struct {
	bag    *mcapBag
	file   io.Closer
	size   int64
	wanted selection // nil selects all topics
	cut    error     // held back until the last chunk's messages have been read
	in     interface {
		Next() (*mcap.Message, error)
		Offset() (offset, within int64)
		Close()
	}
}

func (c *mcapCursor) next() (Message, error) {
	for {
		m, err := c.in.Next()
		if err != nil {
			if p, ok := errors.AsType[*problem.Problem](err); ok && p.Ends {
				p.Offset, c.cut = c.size, p
				continue
			}
			if err == io.EOF && c.cut != nil {
				err, c.cut = c.cut, nil
			}
			return Message{}, err
		}
		if scan, ok := c.in.(*mcap.Reader); ok && c.bag.channels[uint32(m.ChannelID)] == nil {
			channel := scan.Channel(m.ChannelID)
			if err := c.bag.connect(channel, scan.Schema(channel.SchemaID)); err != nil {
				return Message{}, c.problem(err.Error())
			}
		}
		if t := c.bag.channels[uint32(m.ChannelID)]; c.wanted == nil || c.wanted[t] {
			return Message{Topic: t, Time: int64(min(m.LogTime, math.MaxInt64)), Data: m.Data}, nil
		}
	}
}

func (c *mcapCursor) offset() int64 {
	at, _ := c.in.Offset()
	return at
}

func (c *mcapCursor) progress() float64 { return float64(c.offset()) / float64(c.size) }

func (c *mcapCursor) problem(message string) *problem.Problem {
	return atByte(c.bag.name, c.offset(), message)
}

func (c *mcapCursor) close() {
	c.in.Close()
	c.file.Close()
}
