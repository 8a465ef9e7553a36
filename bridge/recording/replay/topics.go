package replay

import (
	"cmp"
	"log/slog"
	"maps"
	"slices"

	"callboard/bridge/recording"
	"callboard/internal/sorting"
	"callboard/player"
)

// The topics of a ROS bag are all listed as devices, but a feed reads only those
// that are open. When a client opens another, the pass changes to a new feed,
// which skips the messages that were already sent.

// maxSharedTopics limits a bag's topics times its robots, each of which is a device with SharesTopics.
const maxSharedTopics = 1 << 16

// canShareTopics reports whether every robot has room for the topics of all.
func (s Source) canShareTopics() bool {
	own, _ := s.File.TopicDevices(func(*player.Topic) bool { return false }) // withTopics reports the error
	indexes := map[uint16]bool{}
	for _, d := range own {
		indexes[d.Addr.Index] = true
	}
	isFull := func(r recording.Robot) bool { return len(r.Devices)+len(indexes) > player.MaxDevices }
	return len(indexes)*len(s.Survey.Robots) <= maxSharedTopics && !slices.ContainsFunc(s.Survey.Robots, isFull)
}

// withTopics returns the robots of a source with a device for each topic of a ROS bag.
func withTopics(s Source) ([]recording.Robot, error) {
	all := func(*player.Topic) bool { return true }
	topics, err := s.File.TopicDevices(all)
	if err == nil && s.SharesTopics {
		var foreign []*player.Device
		foreign, err = s.File.ForeignTopicDevices(all)
		topics = append(topics, foreign...)
	}
	topics = slices.DeleteFunc(topics, func(d *player.Device) bool { return !s.readsOnDemand(d.Annotation.Topic) })
	robots := slices.Clone(s.Survey.Robots)
	for i := range robots {
		r := &robots[i]
		r.Devices = slices.Clip(r.Devices)
		for _, d := range topics {
			if d.Robot == r.Name {
				r.Devices = append(r.Devices, d)
			}
		}
	}
	return robots, err
}

// readsOnDemand reports whether a topic is offered, but read only while it is open. The survey has
// those that are always read.
func (s Source) readsOnDemand(t *player.Topic) bool {
	if t.Foreign {
		return s.SharesTopics && s.File.Format() == recording.Bag
	}
	return s.File.Format() == recording.Bag && s.File.TimingTopics() == nil
}

// topicsOfFeed returns the topics that a feed reads, given those that are open.
func (s Source) topicsOfFeed(isOpen func(*player.Topic) bool) func(*player.Topic) bool {
	if s.File.Format() != recording.Bag {
		return nil
	}
	always := s.File.TimingTopics()
	return func(t *player.Topic) bool {
		return always != nil && !t.Foreign && always(t) || isOpen(t) && s.readsOnDemand(t)
	}
}

// countTopic notes that a device was opened (1) or closed (-1).
func (p *Port) countTopic(a player.Addr, change int) {
	d := p.byKey[key{a.Interf, a.Index}]
	r := p.replay
	if d == nil || d.first.Topic == nil || !r.cfg.Sources[p.Source].readsOnDemand(d.first.Topic) {
		return
	}
	name := d.first.Topic.Name
	r.change(func() {
		r.openTopics[name] += change
		if r.openTopics[name] <= 0 {
			delete(r.openTopics, name)
		} else if r.readTopics[name] == 0 {
			r.state.topicUnread = true
		}
	})
}

// topicsToRead returns the choice of topics for a new feed.
func (r *Replay) topicsToRead() func(*player.Topic) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	names := maps.Clone(r.openTopics)
	r.readTopics = names
	r.state.topicUnread = false
	return func(t *player.Topic) bool { return names[t.Name] > 0 }
}

// changeFeed continues the pass with a new feed if it was interrupted only because a
// topic was opened. It reports whether it did.
func (p *pass) changeFeed() bool {
	r := p.replay
	r.mu.Lock()
	needed := r.state.topicUnread && r.state.opened > 0 && !r.state.rewind
	r.mu.Unlock()
	if !needed || p.ctx.Err() != nil {
		return false
	}
	next, err := newFeed(p.ctx, r, p.feed.seek, p.feed.lead, resumption{sent: maps.Clone(p.sent), line: p.line})
	if err != nil {
		r.log.Error("a topic cannot be read; the replay restarts", slog.Any("error", err))
		return false
	}
	p.feed.end()
	p.feed = next
	p.batch = nil
	return true
}

// resumption is the place at which a feed takes over from another.
type resumption struct {
	sent map[*device]uint64 // the number of the last message sent, of the devices that the feed has not reached
	line float64            // of the last message sent
}

// skipped is a topic's last message before the replayed part.
type skipped struct {
	source *source
	record recording.Record
	number uint64
	line   float64 // at which it is sent
}

// takeMessage adds a message unless it was sent or is not wanted. Of the messages of a
// bag's topic that From, a seek or a change of feed skips, the last is sent all the same,
// because it is the topic's value until the next one.
func (f *feed) takeMessage(b *batch, s *source, wanted bool) {
	rec := s.record
	to := f.device(s, rec.Device)
	if to == nil || rec.Payload == nil {
		return
	}
	f.numbers[to]++
	number := f.numbers[to]
	if last, found := f.resumed.sent[to]; found {
		if number == last {
			delete(f.resumed.sent, to)
		}
		return
	}
	catchingUp := len(f.resumed.sent) > 0
	if wanted && !catchingUp {
		f.addSkipped(b)
		f.encode(b, s, rec, s.line, number)
		return
	}
	if rec.Device.Interf == player.InterfaceTopic && s.isBag && !f.started {
		line := max(s.line, f.replay.cfg.From.at(f.first, s.line))
		if catchingUp {
			line = f.resumed.line
		}
		f.skipped[to] = skipped{source: s, record: *rec, number: number, line: line}
	}
}

func (f *feed) addSkipped(b *batch) {
	if len(f.skipped) == 0 {
		return
	}
	byTime := func(x, y skipped) int { return cmp.Compare(x.record.Header.Timestamp, y.record.Header.Timestamp) }
	for _, m := range sorting.SortedFunc(maps.Values(f.skipped), byTime) {
		f.encode(b, m.source, &m.record, m.line, m.number)
	}
	clear(f.skipped)
}
