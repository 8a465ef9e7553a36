package recording

import (
	"context"

	"callboard/player"
)

// Bag is a ROS 1 or ROS 2 bag, as a file or a folder. Only OpenWithBags reads bags.
const Bag Format = "bag"

// BagReader decodes a ROS bag. The extension bags implements it. Methods without a comment are those of File.
type BagReader interface {
	// Readings begins a pass over the bag. It reports only the guesses about interfaces
	// that reads accepts. With nil, it reports all.
	Readings(o Options, reads func(player.Interface) bool) (BagReadings, error)
	// LacksSensors reports whether the bag is known to have no sensors.
	LacksSensors() bool
	// ClockTopic returns the name of the topic whose stamps are the clock of a bag without sensors, or "".
	ClockTopic() string

	Until(context.Context)
	World() (*World, error)
	Damage(topics func(*player.Topic) bool) (Damage, error)
	TopicDevices(describe func(*player.Topic) bool) ([]*player.Device, error)
	ForeignTopicDevices(describe func(*player.Topic) bool) ([]*player.Device, error)
}

// BagReadings is one pass over a ROS bag. It does not reuse payloads.
type BagReadings interface {
	// Devices returns the devices of all readings, as they are at the start.
	Devices() []*player.Device
	// Next returns a reading that is valid until the next call, or nil and an error as Reader.Next does.
	Next() (*BagReading, error)
	// Progress returns the estimated offset in the bag's files, and the bytes of the messages read.
	Progress() (offset, decoded int64)
	Close()
}

// BagReading is a converted message of a ROS bag.
type BagReading struct {
	player.Reading
	Received int64 // ns, Unix
}

// OpenWithBags is Open, but calls openBag with the size in bytes if the path is a ROS bag.
func OpenWithBags(name string, openBag func(size int64) (BagReader, error)) (*File, error) {
	size := bagSize(name)
	if size == 0 {
		return openFile(name)
	}
	bag, err := openBag(size)
	if err != nil {
		return nil, err
	}
	return &File{name: name, size: size, format: Bag, bag: bag, close: func() error { return nil }}, nil
}

// BagReader returns nil unless the file is a ROS bag.
func (f *File) BagReader() BagReader { return f.bag }

// TopicDevices returns a device of player.InterfaceTopic for each topic of a ROS
// bag and each robot that has it. Only the topics that describe accepts have their
// Definition or Problem. Other formats return none.
func (f *File) TopicDevices(describe func(*player.Topic) bool) ([]*player.Device, error) {
	if f.bag == nil {
		return nil, nil
	}
	return f.bag.TopicDevices(describe)
}

// ForeignTopicDevices is TopicDevices for each robot that does not have the topic.
func (f *File) ForeignTopicDevices(describe func(*player.Topic) bool) ([]*player.Device, error) {
	if f.bag == nil {
		return nil, nil
	}
	return f.bag.ForeignTopicDevices(describe)
}

// TimeOptions returns the cheapest Options that give the robots and the times of their readings.
func (f *File) TimeOptions() Options {
	return Options{Want: func(*player.Device, uint8) bool { return false }, Topics: f.TimingTopics(), SkipFrames: true}
}

// TimingTopics returns the value of Options.Topics that a run needs for a timeline:
// all topics for a ROS bag without sensors, and otherwise nil.
func (f *File) TimingTopics() func(*player.Topic) bool {
	if f.bag == nil || !f.bag.LacksSensors() {
		return nil
	}
	return func(*player.Topic) bool { return true }
}
