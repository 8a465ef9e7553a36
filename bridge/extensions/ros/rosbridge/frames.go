package rosbridge

import (
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/extensions/ros/messages"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// framesDue says that the throttle period of /tf has ended.
type framesDue struct{ stream *stream }

// Op names it for metrics.
func (*framesDue) Op() string { return "due" }

// collectFrames keeps a robot's latest frames for the next message of a throttled /tf.
// Dropping messages, as on other topics, would starve the robots that report later in a step.
func (c *client) collectFrames(to clientapi.Messages, s *stream, n *protocol.Notify) {
	places := c.member.Places()
	if len(places) == 0 {
		return
	}
	first := len(s.frames) == 0
	if first {
		s.frames = map[string]messages.Frames{}
		for len(s.queued) > 0 { // from when there was one robot
			s.first()
		}
	}
	s.frames[n.Robot] = messages.Frames{Time: n.Time, Transforms: append(s.frames[n.Robot].Transforms[:0], places...)}
	if first {
		c.sendFrames(to, s)
	}
}

// sendFrames sends the collected frames in one message, now or when the period ends.
func (c *client) sendFrames(to clientapi.Messages, s *stream) {
	if len(s.frames) == 0 {
		return
	}
	if wait := time.Until(s.last.Add(s.throttle)); wait > 0 {
		if s.timer != nil {
			s.timer.Stop()
		}
		s.timer = time.AfterFunc(wait, func() { c.conn.Send(&framesDue{s}) })
		return
	}
	all := make([]messages.Frames, 0, len(s.frames))
	for _, robot := range sorting.Keys(s.frames) {
		all = append(all, s.frames[robot])
	}
	s.frames, s.last = nil, time.Now()
	f := s.encoding()
	c.write(to, s, f, messages.AppendFrames(nil, f, all))
}
