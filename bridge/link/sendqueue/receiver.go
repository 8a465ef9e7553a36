package sendqueue

import (
	"fmt"

	"callboard/bridge/overlay/api"
)

// Receiver keeps readings for the Queue at the other end of a link.
type Receiver struct {
	maxBytes int
	bytes    int
	readings map[uint64]*api.Reading
}

// NewReceiver returns a Receiver for a queue with that Config.KeptBytes.
func NewReceiver(maxBytes int) *Receiver {
	return &Receiver{maxBytes: maxBytes, readings: map[uint64]*api.Reading{}}
}

// Restore returns a frame's messages as they were added to the queue. It reuses the slice.
// After an error, the link must end.
func (r *Receiver) Restore(messages []api.Message) ([]api.Message, error) {
	restored := messages[:0]
	for _, message := range messages {
		switch m := message.(type) {
		case *api.KeptMessage:
			reading, err := r.readingOf(m)
			if err != nil {
				return nil, err
			}
			restored = append(restored, withReading(m, reading))
		case *api.ReleaseMessage:
			if err := r.release(m.Numbers); err != nil {
				return nil, err
			}
		default:
			restored = append(restored, m)
		}
	}
	return restored, nil
}

func (r *Receiver) readingOf(m *api.KeptMessage) (*api.Reading, error) {
	kept := r.readings[m.Number]
	switch {
	case m.Reading == nil && kept == nil:
		return nil, fmt.Errorf("it referred to the reading %d, which is not kept", m.Number)
	case m.Reading == nil:
		return kept, nil
	case kept != nil:
		return nil, fmt.Errorf("it sent the kept reading %d again", m.Number)
	}
	r.bytes += keptBytes(m.Reading)
	if r.bytes > r.maxBytes {
		return nil, fmt.Errorf("it asked to keep over %d bytes of readings", r.maxBytes)
	}
	r.readings[m.Number] = m.Reading
	return m.Reading, nil
}

func (r *Receiver) release(numbers []uint64) error {
	for _, number := range numbers {
		kept := r.readings[number]
		if kept == nil {
			return fmt.Errorf("it released the reading %d, which is not kept", number)
		}
		r.bytes -= keptBytes(kept)
		delete(r.readings, number)
	}
	return nil
}

func withReading(m *api.KeptMessage, reading *api.Reading) api.Message {
	if m.Replay == nil {
		return &api.NotifyMessage{Reading: reading, Hits: m.Hits}
	}
	m.Replay.Items[0].Reading = reading
	return m.Replay
}
