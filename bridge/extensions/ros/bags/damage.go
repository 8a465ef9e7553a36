package bags

import (
	"errors"
	"io"

	"callboard/bridge/recording"
	"callboard/internal/problem"
	"callboard/player"
)

// Damage tallies the bag's messages, not its readings, which wait for transforms and so are out
// of order with the problems.
func (b *bag) Damage(topics func(*player.Topic) bool) (recording.Damage, error) {
	s, err := newBagSource(b, recording.Options{Want: func(*player.Device, uint8) bool { return true }, Topics: topics}, nil)
	if err != nil {
		return recording.Damage{}, err
	}
	defer s.Close()
	stated := s.in.StatedSpan()
	tally := recording.TimeTally{StatedStart: stated.Start, StatedEnd: stated.End}
	for topic := range s.topics {
		tally.StatedCount += topic.Count
	}
	for b.ctx.Err() == nil {
		m, err := s.in.Next()
		p, isProblem := errors.AsType[*problem.Problem](err)
		switch {
		case isProblem:
			if recording.IsDamage(p) {
				tally.AddGap(p)
			}
		case err == io.EOF:
			return tally.Damage(), nil
		case err != nil:
			return recording.Damage{}, err
		default:
			s.readings, err = s.converter.Convert(s.readings[:0], s.topics[m.Topic], m.Time, m.Data)
			if err == nil {
				tally.AddReadable(m.Time)
			} else if tally.FirstProblem == nil { // StatedCount includes the message
				tally.FirstProblem = undecodable(s.in, m, err)
			}
		}
	}
	return recording.Damage{}, b.ctx.Err()
}
