package query

import (
	"callboard/player"
	"callboard/subscribe/view"
)

// maxDisorder is how far, in s, a steady input's message can precede an earlier one without a clock reset.
const maxDisorder = 1

// phase is where a robot's messages are, relative to the start of the searched range.
type phase uint8

const (
	beforeRange phase = iota
	inRange
	rewound // its clock has been reset to a time before the range
)

// recall follows the messages before the searched range, because the last one of an event topic
// is still current in it. It reports whether it has taken the message, whose time it may change.
func (r *Robot) recall(m *player.Reading) bool {
	if !r.query.readsTopics || !r.up || r.phase == rewound {
		return false
	}
	from := r.searched.from
	isEarly := m.Time < r.searched.first
	switch {
	case isEarly && r.phase == beforeRange:
		r.outside = true
		r.missed = ""
		m.Device = r.annotate(m.Device)
		r.session.Recall(*m)
		return true
	case isEarly && r.isEventTopic(m.Device): // it was recorded later than it was stamped
		m.Time = from
	case m.Time < from-maxDisorder && m.Device.Interf != player.InterfaceTopic:
		r.phase = rewound
	case !isEarly && r.phase == beforeRange:
		r.phase = inRange
		r.endRecall(max(0, m.Time-from))
	}
	return false
}

// endRecall begins the searched range, some seconds before the present message.
func (r *Robot) endRecall(ago float64) {
	if !r.session.Recalling() || r.searched.from > r.searched.to {
		return
	}
	arrival := r.arrival
	if arrival != 0 {
		arrival -= ago
	}
	r.stamp = r.searched.from
	r.session.EndRecall(r.searched.from, arrival)
}

func (r *Robot) isEventTopic(d *player.Device) bool {
	if d.Annotation.Topic == nil {
		return false
	}
	in := r.session.Inputs().Find(view.TopicInput(d.Annotation.Topic.Name))
	return in == nil || !in.IsStream()
}
