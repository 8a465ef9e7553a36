// Package rosbag reads the containers of ROS recordings: ROS 1 bags, and ROS 2
// bags in MCAP or SQLite, as a file or a bag folder. It does not decode messages.
//
// Damage is reported as a *problem.Problem with its place, and reading continues
// after it. The problem that marks the end of a truncated file has Ends set.
package rosbag

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"

	"callboard/internal/bagfile"
	"callboard/internal/mcap"
	"callboard/internal/problem"
	"callboard/internal/sorting"
)

const (
	maxData   = 256 << 20 // bytes of a chunk or message, decompressed
	maxTopics = 1 << 16   // topics of a bag, and connections of a file
	maxName   = 1 << 10   // bytes of a topic's name, type and encoding together
)

// Topic is the messages of one name and type, from any number of publishers.
type Topic struct {
	Name     string // always with a leading slash
	Type     string // "sensor_msgs/LaserScan" in both versions of ROS
	Encoding string // "ros1" or "cdr"; other values are passed through
	Count    int64  // messages

	Definition string // of the type, as .msg text; "" if the bag has none

	index int // among the topics of its bag
}

// Message is a serialized message.
type Message struct {
	Topic *Topic
	Time  int64  // of reception, in nanoseconds
	Data  []byte // valid until the next call of Next
}

// A part is one file of a bag, whose topics have been counted.
type part interface {
	read(wanted selection) (cursor, error)
}

// A cursor is one pass over a part.
type cursor interface {
	next() (Message, error)
	progress() float64 // from 0 to 1
	// problem returns a problem at the place of the last message.
	problem(message string) *problem.Problem
	close()
}

// selection is a set of topics.
type selection map[*Topic]bool

// catalog holds the topics of a bag. Its keys have the CanonicalType, and no Count or Definition.
type catalog map[Topic]*Topic

// CanonicalType returns one name for types that ROS treats as the same. A /tf topic
// may have publishers of both tf and tf2.
func CanonicalType(name string) string {
	if name == "tf/tfMessage" {
		return "tf2_msgs/TFMessage"
	}
	return name
}

// topic finds or adds a topic.
func (c catalog) topic(name, kind, encoding, definition string) (*Topic, error) {
	if n := len(name) + len(kind) + len(encoding); n > maxName {
		return nil, fmt.Errorf("a topic's name and type have %d bytes, expected at most %d", n, maxName)
	}
	t := Topic{Name: "/" + strings.TrimPrefix(name, "/"), Type: strings.Replace(kind, "/msg/", "/", 1), Encoding: encoding}
	key := t
	key.Type = CanonicalType(t.Type)
	if c[key] == nil {
		if len(c) == maxTopics {
			return nil, fmt.Errorf("the bag has more than %d topics", maxTopics)
		}
		t.index = len(c)
		c[key] = new(t)
	}
	found := c[key]
	if found.Type != t.Type {
		found.Type = key.Type
	}
	found.Definition = cmp.Or(found.Definition, definition)
	return found, nil
}

// Reader reads a bag. It is not safe for concurrent use.
type Reader struct {
	path    string
	format  string
	topics  catalog
	parts   []part
	wanted  selection
	current int    // index in parts
	cursor  cursor // of the current part, or nil

	scratch  scratch
	zstd     mcap.ZstdDecoder
	expanded []byte // the last decompressed message
}

// Open opens a bag file or folder and counts its messages, which takes a pass
// over each file that has no index. Temporary files go into tempDir; "" is os.TempDir.
func Open(path, tempDir string) (*Reader, error) {
	r := &Reader{path: bagfile.Resolve(path), topics: catalog{}, scratch: scratch{parent: tempDir}}
	if err := r.load(); err != nil {
		r.Close()
		return nil, err
	}
	r.Select(nil)
	r.mergeSplits()
	return r, nil
}

// Format names the container, such as "ROS 1 bag".
func (r *Reader) Format() string { return r.format }

// Topics returns the topics, sorted by name.
func (r *Reader) Topics() []*Topic {
	return sorting.SortedFunc(maps.Values(r.topics), compareTopics)
}

func compareTopics(a, b *Topic) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Type, b.Type), cmp.Compare(a.Encoding, b.Encoding))
}

// Select restarts reading at the beginning, with only the topics that keep
// accepts. A nil function selects all topics.
func (r *Reader) Select(keep func(*Topic) bool) {
	r.seek(0)
	r.wanted = selection{}
	for _, t := range r.topics {
		if keep == nil || keep(t) {
			r.wanted[t] = true
		}
	}
}

// Next returns the next message, or io.EOF at the end. Reading continues after
// a *problem.Problem; any other error is final.
func (r *Reader) Next() (Message, error) {
	for r.current < len(r.parts) {
		if r.cursor == nil {
			if err := r.scratch.restore(); err != nil {
				return Message{}, err
			}
			c, err := r.parts[r.current].read(r.wanted)
			if err != nil {
				r.current++
				return Message{}, err
			}
			r.cursor = c
		}
		if m, err := r.cursor.next(); err == nil {
			return r.expand(m)
		} else if err != io.EOF {
			return m, err
		}
		r.seek(r.current + 1)
	}
	return Message{}, io.EOF
}

// Problem returns a problem at the place of the last message.
func (r *Reader) Problem(message string) *problem.Problem {
	if r.cursor == nil {
		return inFile(r.path, message)
	}
	return r.cursor.problem(message)
}

// Progress returns the fraction of the bag that has been read, from 0 to 1.
func (r *Reader) Progress() float64 {
	done := float64(r.current)
	if r.cursor != nil {
		done += min(1, r.cursor.progress())
	}
	return done / float64(len(r.parts))
}

// Close releases the bag's files and removes temporary copies. Select reopens
// the bag without counting its messages again.
func (r *Reader) Close() error {
	r.seek(len(r.parts))
	if r.zstd != nil {
		r.zstd.Close()
		r.zstd = nil
	}
	return r.scratch.remove()
}

func (r *Reader) seek(part int) {
	if r.cursor != nil {
		r.cursor.close()
	}
	r.current, r.cursor = part, nil
}

func isProblem(err error) bool {
	_, ok := errors.AsType[*problem.Problem](err)
	return ok
}

func inFile(name, message string) *problem.Problem {
	return &problem.Problem{Place: problem.Place{File: name}, Message: message}
}

func atByte(name string, offset int64, message string) *problem.Problem {
	return &problem.Problem{Place: problem.Place{File: name}, Binary: true, Offset: offset, Message: message}
}

// truncated reports that a file ends early, after size bytes.
func truncated(name string, size int64, where string) *problem.Problem {
	p := atByte(name, size, "the file ends "+where+" (the writer may have been interrupted)")
	p.Warning, p.Ends = true, true
	return p
}
