package shadow

import (
	"math"
	"slices"

	"callboard/bridge/overlay/api"
)

const (
	maxTopicMessages = 1000
	maxTopicBytes    = 16 << 20
	maxTopicSkew     = 0.1         // s between the sides' times of a message that is not latched
	maxTopicWait     = settled / 5 // of a mark for its message, while other readings wait too
)

// buffer keeps a device's messages until the active's marks pass them. See Ring.
type buffer interface {
	Begin()
	Put(now api.Instant, time float64, hash uint64, m *message) (passed []*message)
	Pass(Mark) (passed []*message)
	Agree(Mark)
	Aligned() bool
	Reached() bool
	Rest() (all []*message, aligned bool)
	Take() (all []*message, aligned bool)
}

// topicRing is the buffer of a ROS topic (R11). The sides have different times for a message without
// a stamp, and the next message may be hours away. So it needs no alignment: a mark stands for the
// message with the same content and the nearest time.
type topicRing struct {
	now *api.Instant // the Robot's

	kept     []topicMessage
	bytes    int
	lost     bool        // a message was evicted, and no mark has been matched since
	firstAt  api.Instant // arrival of the first message
	begun    bool
	lastTime float64 // of the newest message

	mark     Mark
	markedAt api.Instant
	awaited  []uint64     // the mark's hashes that are not matched yet
	matched  topicMessage // the latest one that a mark stood for
	covered  bool         // State has brought the messages up to the mark
}

type topicMessage struct {
	*message
	hash uint64
	// latched says that the bridge may have sent it because this side subscribed, long after the active got it.
	latched   bool
	arrivedAt api.Instant
}

func (t *topicRing) Begin() {}

func (t *topicRing) Put(now api.Instant, time float64, hash uint64, m *message) []*message {
	if !t.begun {
		t.begun = true
		t.firstAt = now
	} else if time < t.lastTime { // the mark is of the time before the clock ran backwards
		t.awaited = nil
	}
	t.lastTime = time
	for len(t.kept) >= maxTopicMessages || t.bytes > maxTopicBytes || t.hasExpired() {
		t.remove(1)
		t.lost = true
	}
	arrived := topicMessage{message: m, hash: hash, latched: now-t.firstAt <= settled, arrivedAt: now}
	t.kept = append(t.kept, arrived)
	t.bytes += len(m.Body)
	if len(t.awaited) == 0 && t.isRepeatOfMatch(arrived) && t.distance(arrived) < t.distance(t.matched) {
		t.awaited = []uint64{hash} // the mark came first, and was matched with the previous repetition
	}
	return t.follow()
}

// hasExpired reports whether a mark is overdue (R10). None may ever come for a latched message.
func (t *topicRing) hasExpired() bool {
	i := slices.IndexFunc(t.kept, func(m topicMessage) bool { return !m.latched })
	return i >= 0 && *t.now-t.kept[i].arrivedAt > settled
}

func (t *topicRing) Pass(m Mark) []*message {
	t.setMark(m)
	return t.follow()
}

func (t *topicRing) Agree(m Mark) {
	t.setMark(m)
	t.covered = true
	t.lost = false
}

func (t *topicRing) setMark(m Mark) {
	earlier := t.mark.Hashes
	sameTime := len(earlier) > 0 && m.Run == t.mark.Run && m.Time == t.mark.Time
	if sameTime && slices.Equal(m.Hashes, earlier) {
		return
	}
	t.mark = m
	t.mark.Hashes = slices.Clone(m.Hashes)
	t.markedAt = *t.now
	t.covered = false
	newest := len(m.Hashes) - 1
	switch {
	case sameTime:
		t.awaited = t.mark.Hashes[min(len(earlier), newest):]
	case t.isMatchedAlready():
		t.awaited = nil
	default:
		t.awaited = t.mark.Hashes
	}
}

// isMatchedAlready reports whether the previous mark took this mark's message, because this side had missed its own.
func (t *topicRing) isMatchedAlready() bool {
	hash := t.mark.Hashes[0]
	if len(t.mark.Hashes) > 1 || t.matched.hash != hash || !t.isRepeatOfMatch(t.matched) {
		return false
	}
	i := t.nearest(hash)
	return i < 0 || t.distance(t.matched) < t.distance(t.kept[i])
}

// isRepeatOfMatch reports whether a message has the content of the latest match, and about the mark's time.
func (t *topicRing) isRepeatOfMatch(m topicMessage) bool {
	return t.matched.message != nil && m.hash == t.matched.hash && t.distance(m) <= maxTopicSkew
}

func (t *topicRing) distance(m topicMessage) float64 { return math.Abs(m.Time - t.mark.Time) }

// nearest returns the index of the kept message that one of the mark's hashes stands for, or -1.
func (t *topicRing) nearest(hash uint64) int {
	best := -1
	for i, m := range t.kept {
		mayBeCopy := m.latched && m.arrivedAt-t.markedAt <= settled
		if m.hash != hash || m.Time > t.mark.Time+maxTopicSkew && !mayBeCopy {
			continue
		}
		if best < 0 || t.distance(m) < t.distance(t.kept[best]) {
			best = i
		}
	}
	return best
}

// follow removes the messages up to the mark's, and returns those that are to be tested.
func (t *topicRing) follow() (passed []*message) {
	awaited := t.awaited
	for k, hash := range awaited {
		if i := t.nearest(hash); i >= 0 {
			t.matched = t.kept[i]
			t.awaited = awaited[k+1:]
			t.lost = false
			passed = append(passed, t.remove(i+1)...)
		}
	}
	mayBeLate := len(t.awaited) > 0 && *t.now-t.markedAt <= maxLate
	for mayBeLate && len(t.kept) > 0 && t.kept[0].Time < t.mark.Time-maxTopicSkew {
		passed = append(passed, t.remove(1)...)
	}
	if t.covered {
		return nil
	}
	return passed
}

func (t *topicRing) remove(n int) (removed []*message) {
	for _, m := range t.kept[:n] {
		removed = append(removed, m.message)
		t.bytes -= len(m.Body)
	}
	t.kept = slices.Delete(t.kept, 0, n)
	return removed
}

// lacksMessage reports whether the active has tested a message that this side has not got.
func (t *topicRing) lacksMessage() bool { return len(t.awaited) > 0 && !t.covered }

func (t *topicRing) Reached() bool { return !t.lacksMessage() || *t.now-t.markedAt > maxTopicWait }

func (t *topicRing) Aligned() bool { return !t.lost }

func (t *topicRing) Rest() (all []*message, aligned bool) {
	for _, m := range t.kept {
		all = append(all, m.message)
	}
	return all, !t.lost
}

func (t *topicRing) Take() (all []*message, aligned bool) { return t.remove(len(t.kept)), !t.lost }
