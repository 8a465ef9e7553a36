package recording

import "callboard/player"

// Follower finds the segment of each record of one file. It must get the headers of all its messages, in their order.
type Follower struct {
	index    *Index
	part     int
	restarts restarts
	chosen   func(*player.Topic) bool // see WithClock

	latest  epochOf
	segment *Segment // of latest
}

// Follow returns a Follower for a reader of one of the index's files.
func (x *Index) Follow(f *File) *Follower {
	part := x.numberOf(f)
	return &Follower{index: x, part: part, restarts: x.starts[part].clone()}
}

// Take returns the segment of the next record.
func (f *Follower) Take(rec *Record) *Segment {
	number, _ := f.restarts.take(rec)
	if epoch := (epochOf{rec.World, number}); f.segment == nil || epoch != f.latest {
		f.latest = epoch
		f.segment = f.index.segmentOf(epoch)
	}
	return f.segment
}

// WithClock adds the topic that shows the restarts of a ROS bag to the topics of a reader.
func (f *Follower) WithClock(chosen func(*player.Topic) bool) func(*player.Topic) bool {
	if chosen == nil || f.restarts.clockTopic == "" {
		return chosen
	}
	f.chosen = chosen
	return func(topic *player.Topic) bool { return chosen(topic) || f.restarts.isClock(topic) }
}

// IsOnlyClock reports whether a record is a message that only WithClock has asked for.
func (f *Follower) IsOnlyClock(rec *Record) bool {
	return f.chosen != nil && rec.Kind == Data && !f.chosen(rec.Device.Annotation.Topic)
}
