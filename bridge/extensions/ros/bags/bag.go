// Package bags reads ROS bags as recordings. See DESIGN.md.
package bags

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"callboard/bridge/extensions/ros/rosbag"
	"callboard/bridge/extensions/ros/toplayer"
	"callboard/bridge/recording"
	"callboard/internal/concurrent"
	"callboard/internal/problem"
	"callboard/internal/rosdef"
	"callboard/player"
)

// Open opens a recording of any format, including a ROS bag.
func Open(name string) (*recording.File, error) { return OpenWithTempDir(name, "") }

// OpenWithTempDir is Open with a folder for temporary files; "" is os.TempDir. Only a
// compressed or damaged ROS bag needs them, but they can be as large as the bag's content.
func OpenWithTempDir(name, tempDir string) (*recording.File, error) {
	return recording.OpenWithBags(name, func(size int64) (recording.BagReader, error) { return openBag(name, size, tempDir) })
}

// bagOf returns nil if a file has another format.
func bagOf(f *recording.File) *bag {
	b, _ := f.BagReader().(*bag)
	return b
}

// bag is what all readers of a ROS bag share. It implements recording.BagReader.
type bag struct {
	name    string
	size    int64
	tempDir string
	ctx     context.Context
	idle    concurrent.Pointer[rosbag.Reader] // kept, because opening a bag counts its messages
	listed  []*rosbag.Topic
	sent    map[string][]*rosbag.Topic // those with messages, by name
	plan    func() (*recording.World, error)
	group   *bagGroup

	settings  Settings
	full      *bagView // after the group's survey
	frameless func() *bagView
	types     map[topicKey]func() (*rosdef.Type, error)
	misfit    concurrent.Pointer[problem.Problem]
}

type topicKey struct{ name, kind, encoding string }

func keyOf(t *rosbag.Topic) topicKey {
	return topicKey{t.Name, rosbag.CanonicalType(t.Type), t.Encoding}
}

func openBag(name string, size int64, tempDir string) (recording.BagReader, error) {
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
	return b, nil
}

func (b *bag) Until(ctx context.Context) { b.ctx = ctx }

func (b *bag) World() (*recording.World, error) { return b.plan() }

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
func Topics(f *recording.File) (topics []Topic, fromTF []*player.Device) {
	b := bagOf(f)
	if b == nil {
		return nil, nil
	}
	v, err := b.view(false)
	if err != nil { // a Reader reports it
		v = b.newView()
	}
	for _, listed := range b.listed {
		t := v.topics[keyOf(listed)]
		out := Topic{Name: t.Name, Type: t.Type, Messages: listed.Count, Use: string(t.Use), Reason: t.Reason}
		if _, err := b.types[keyOf(listed)](); err != nil {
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
