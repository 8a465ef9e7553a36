package recording

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"

	"callboard/bridge/extensions/ros/rosbag"
	"callboard/bridge/extensions/ros/toplayer"
	"callboard/internal/mcap"
	"callboard/internal/problem"
	"callboard/internal/rosdef"
	"callboard/internal/safefile"
	"callboard/player"
)

// Bag is a ROS 1 or ROS 2 bag, as a file or a folder. Only Open reads bags.
const Bag Format = "bag"

// bag is what all readers of a ROS bag share.
type bag struct {
	name    string
	size    int64
	tempDir string
	ctx     context.Context
	idle    atomic.Pointer[rosbag.Reader] // kept, because opening a bag counts its messages
	listed  []*rosbag.Topic
	sent    map[string][]*rosbag.Topic // those with messages, by name
	plan    func() (*World, error)
	group   *bagGroup

	settings  BagSettings
	full      *bagView // after the group's survey
	frameless func() *bagView
	types     map[topicKey]func() (*rosdef.Type, error)
	misfit    atomic.Pointer[problem.Problem]
}

type topicKey struct{ name, kind, encoding string }

func keyOf(t *rosbag.Topic) topicKey {
	return topicKey{t.Name, rosbag.CanonicalType(t.Type), t.Encoding}
}

// IsBag reports whether a path is a ROS bag or a folder that contains one.
func IsBag(name string) bool { return bagSize(name) > 0 }

// bagSize returns the bytes of a bag file or folder, and 0 for anything else.
func bagSize(name string) int64 {
	name = rosbag.Resolve(name)
	if info, err := os.Stat(name); err != nil || !info.IsDir() {
		return bagFileSize(name)
	}
	entries, _ := os.ReadDir(name) // an unreadable folder is not a bag
	var size int64
	for _, e := range entries {
		if e.Name() == "metadata.yaml" {
			size++ // a bag, even if its files are missing
		}
		size += bagFileSize(name + string(os.PathSeparator) + e.Name())
	}
	return size
}

func bagFileSize(name string) int64 {
	in, err := safefile.Open(name)
	if err != nil {
		return 0
	}
	defer in.Close()
	head := make([]byte, 4096)
	n, _ := io.ReadFull(in, head) // a short head is still detected
	info, err := in.Stat()
	if err != nil || !rosbag.Detect(head[:n]) && !(bytes.HasPrefix(head, mcapMagic) && hasROSChannels(in, info.Size())) {
		return 0
	}
	if isZstdOfOtherFile(name, head[:n], io.NewSectionReader(in, 0, info.Size())) {
		return 0
	}
	return info.Size()
}

// hasROSChannels recognizes an indexed MCAP bag that declares no ROS profile. A
// file that also has Callboard's channels is not a bag.
func hasROSChannels(in io.ReaderAt, size int64) (found bool) {
	s, err := mcap.ReadSummary(in, size, "")
	if err != nil {
		return false
	}
	for _, c := range s.Channels() {
		if schema := s.Schema(c.SchemaID); schema != nil && strings.HasPrefix(schema.Name, "callboard.") {
			return false
		}
		found = found || c.Encoding == "cdr" || c.Encoding == "ros1"
	}
	return found
}

func openBag(name string, size int64, tempDir string) (*File, error) {
	in, err := rosbag.Open(name, tempDir)
	if err != nil {
		return nil, err
	}
	b := &bag{name: name, size: size, tempDir: tempDir, ctx: context.Background(), listed: in.Topics(), types: map[topicKey]func() (*rosdef.Type, error){}}
	defer b.release(in)
	b.plan = sync.OnceValues(b.readPlan)
	b.frameless = sync.OnceValue(b.surveyStart)
	b.sent = map[string][]*rosbag.Topic{}
	for _, t := range b.listed {
		if t.Count > 0 {
			b.sent[t.Name] = append(b.sent[t.Name], t)
		}
		b.types[keyOf(t)] = sync.OnceValues(func() (*rosdef.Type, error) { return b.messageType(t) })
	}
	b.group = newBagGroup()
	b.group.bags = []*bag{b}
	return &File{name: name, size: size, format: Bag, bag: b, close: func() error { return nil }}, nil
}

func (b *bag) acquire() (*rosbag.Reader, error) {
	if in := b.idle.Swap(nil); in != nil {
		return in, nil
	}
	return rosbag.Open(b.name, b.tempDir)
}

func (b *bag) release(in *rosbag.Reader) {
	in.Close()
	b.idle.Store(in)
}

// undecodable returns the problem of the message that was just read.
func undecodable(in *rosbag.Reader, m rosbag.Message, err error) *problem.Problem {
	if errors.As(err, new(*toplayer.MisfitError)) { // it names the type
		return in.Problem(fmt.Sprintf("on %q: %v", m.Topic.Name, err))
	}
	return in.Problem(fmt.Sprintf("invalid %s on %q: %v", m.Topic.Type, m.Topic.Name, err))
}

// Topic says what becomes of a topic of a ROS bag.
type Topic struct {
	Name     string `json:"topic"`
	Type     string `json:"type"`
	Messages int64  `json:"messages"`
	Use      string `json:"use"`              // readings, transforms, pose, floor_plan or skipped
	Robot    string `json:"robot,omitempty"`  // of readings
	Device   string `json:"device,omitempty"` // of readings, such as laser:0
	Frame    string `json:"frame,omitempty"`  // of Device, if the topic is listed for each of several
	Reason   string `json:"reason,omitempty"` // why it is skipped

	// Queryable says whether topic() can read it, whatever its use. Problem says why not.
	Queryable bool   `json:"queryable"`
	Problem   string `json:"problem,omitempty"`
}

// Topics lists the topics of a ROS bag by name, and the position devices that
// come from tf instead of a topic. Other formats have neither.
func (f *File) Topics() (topics []Topic, fromTF []*player.Device) {
	if f.bag == nil {
		return nil, nil
	}
	v, err := f.bag.view(false)
	if err != nil { // a Reader reports it
		v = f.bag.newView()
	}
	for _, listed := range f.bag.listed {
		t := v.topics[keyOf(listed)]
		out := Topic{Name: t.Name, Type: t.Type, Messages: listed.Count, Use: string(t.Use), Reason: t.Reason}
		if _, err := f.bag.types[keyOf(listed)](); err != nil {
			out.Problem = err.Error()
		}
		out.Queryable = out.Problem == ""
		if t.Device != nil {
			out.Robot, out.Device = t.Device.Robot, t.Device.Addr.String()
		}
		shared := t.FrameSensors()
		if shared == nil {
			topics = append(topics, out)
		}
		for _, sensor := range shared {
			out.Frame = sensor.Frame
			out.Messages = sensor.Messages
			out.Robot = sensor.Device.Robot
			out.Device = sensor.Device.Addr.String()
			topics = append(topics, out)
		}
	}
	return topics, v.derived
}
