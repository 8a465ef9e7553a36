package check

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"callboard/bridge/recording"
	"callboard/internal/mcap"
	"callboard/internal/phrase"
	"callboard/internal/problem"
	"callboard/internal/safefile"
	"callboard/internal/sorting"
)

// maxReported limits the reported problems per file. The rest are only counted.
const maxReported = 100

// mcapFile checks the MCAP container, and then any messages written by callboard record.
func (k *Checker) mcapFile(name string) {
	file, err := safefile.Open(name)
	if err != nil {
		k.wrong(name, problem.OfFile(err))
		return
	}
	defer func() { _ = file.Close() }()
	before := k.errors
	c := &container{k: k, name: name, channels: map[uint16]*channelCount{}}
	c.read(file)
	c.index(file)
	if c.problems > maxReported {
		k.note(name, "%s more", phrase.Plural(c.problems-maxReported, "problem"))
	}
	if k.errors > before {
		return
	}
	if c.recorded {
		k.recordedRun(name)
		return
	}
	k.note(name, "%s on %s", phrase.Plural(int(c.messages), "message"), phrase.Plural(len(c.channels), "channel"))
	c.list()
	switch {
	case c.objects:
	case c.events || c.messages == 0 && !c.cut:
		k.report(problem.Problem{Place: problem.Place{File: name}, Message: "the file contains no device messages; " + keepPlayerTopics})
	default:
		k.more(name, "no Player messages: %s", keepPlayerTopics)
	}
}

// container summarizes the contents of an MCAP file.
type container struct {
	k        *Checker
	name     string
	problems int
	messages uint64
	channels map[uint16]*channelCount
	cut      bool
	recorded bool // it has messages of Player servers
	events   bool // it has the events of a recording
	objects  bool // it has readings from a broker
}

type channelCount struct {
	topic, schema string
	json          bool
	messages      uint64
}

// problem reports a problem, or only counts it after maxReported.
func (c *container) problem(p problem.Problem) {
	if c.problems++; c.problems > maxReported {
		c.k.count(p)
		return
	}
	c.k.report(p)
}

// at returns a problem at a byte offset.
func (c *container) at(offset int64, format string, values ...any) problem.Problem {
	return problem.Problem{Place: problem.Place{File: c.name}, Binary: true, Offset: offset, Message: fmt.Sprintf(format, values...)}
}

// read reads the file sequentially.
func (c *container) read(file *os.File) {
	r, err := mcap.NewReader(mcap.ReaderConfig{R: file, Name: c.name, Attachment: func(*mcap.Attachment) error { return nil }, Metadata: func(*mcap.Metadata) error { return nil }})
	if err != nil {
		c.problem(faultOf(c.name, 0, err))
		return
	}
	defer r.Close()
	for {
		m, err := r.Next()
		var p *problem.Problem
		switch {
		case err == io.EOF:
			return
		case errors.As(err, &p) && p.Ends:
			c.cut = true
			p.Message += "; the earlier data is intact"
			p.Warning = true
			c.problem(*p)
		case errors.As(err, &p):
			c.problem(*p)
		case err != nil:
			offset, _ := r.Offset()
			c.problem(faultOf(c.name, offset, err))
			return
		default:
			c.message(r, m)
		}
	}
}

func (c *container) message(r *mcap.Reader, m *mcap.Message) {
	n := c.channels[m.ChannelID]
	if n == nil {
		channel := r.Channel(m.ChannelID)
		n = &channelCount{topic: channel.Topic, json: channel.Encoding == "json"}
		if s := r.Schema(channel.SchemaID); s != nil {
			n.schema = s.Name
		}
		c.recorded = c.recorded || n.schema == recording.MessageSchema
		c.events = c.events || n.schema == "callboard.Event"
		c.objects = c.objects || n.schema == "callboard.Reading"
		c.channels[m.ChannelID] = n
	}
	n.messages++
	c.messages++
	if n.json && !json.Valid(m.Data) {
		offset, _ := r.Offset()
		c.problem(c.at(offset, "message %d on %s is not JSON, although its channel declares JSON", n.messages, n.topic))
	}
}

// index compares the index with the messages that were read.
func (c *container) index(file *os.File) {
	info, err := file.Stat()
	if err != nil || c.cut {
		return
	}
	s, err := mcap.ReadSummary(file, info.Size(), c.name)
	switch {
	case errors.Is(err, mcap.ErrNoSummary):
		p := c.at(info.Size(), "the file has no index; it is read sequentially")
		p.Warning = true
		c.problem(p)
	case err != nil:
		c.problem(faultOf(c.name, info.Size(), err))
	case s.Statistics != nil && s.Statistics.Messages != c.messages:
		c.problem(c.at(info.Size(), "the index lists %d messages, but the file contains %d", s.Statistics.Messages, c.messages))
	}
}

// list reports the channels.
func (c *container) list() {
	var lines []string
	for _, n := range c.channels {
		lines = append(lines, fmt.Sprintf("%s (%s): %d", n.topic, n.schema, n.messages))
	}
	sorting.Sort(lines)
	for i, line := range lines {
		if i == maxListed {
			c.k.more(c.name, "and %s", phrase.Plural(len(lines)-i, "more channel"))
			return
		}
		c.k.more(c.name, "%s", line)
	}
}
