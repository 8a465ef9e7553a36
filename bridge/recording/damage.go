package recording

import (
	"cmp"
	"errors"
	"io"

	"callboard/internal/problem"
	"callboard/player"
)

// Damage is how much of a recording cannot be read.
type Damage struct {
	First   *problem.Problem // nil if the recording is intact
	Missing float64          // share of the recording, from 0 to 1
	AtEdges float64          // the part of Missing before the first or after the last readable message
	Unknown bool             // an unknown amount is missing besides
	Seconds float64          // duration of the recording, with the missing part
}

// Damage reads the whole recording and measures what it lacks for a reader with Options.Topics.
func (f *File) Damage(topics func(*player.Topic) bool) (Damage, error) {
	if f.format == Bag {
		return f.bag.Damage(topics)
	}
	damage, err := f.damageWithin()
	if missing := f.MissingPart(); missing != nil {
		damage.First = missing
		damage.Unknown = true
	}
	return damage, err
}

// Incomplete returns a warning if a part of the file's recording is missing, or if the file is a log
// that has changed since it was sealed. Reading shows neither. Otherwise it returns nil.
func (f *File) Incomplete() *problem.Problem {
	if f.format != Log && f.format != MCAP {
		return nil
	}
	return cmp.Or(f.MissingPart(), f.seal().problem)
}

// damageWithin measures the damage of the file itself.
func (f *File) damageWithin() (Damage, error) {
	r, err := f.Reader(Options{})
	if err != nil {
		return Damage{}, err
	}
	defer r.Close()
	if source, ok := r.source.(*mcapSource); ok {
		return source.damage()
	}
	damage, err := f.textDamage(r.source)
	return f.seal().correct(damage), err
}

// IsDamage reports whether a problem of a recording may mean that messages are missing.
func IsDamage(p *problem.Problem) bool { return p.Ends || !p.Warning }

// eachMessage passes on the readable messages of a source, and its damage.
func eachMessage(s source, readable func(*Record), damaged func(*problem.Problem)) error {
	for {
		rec, err := s.next()
		p, isProblem := errors.AsType[*problem.Problem](err)
		switch {
		case isProblem:
			if IsDamage(p) {
				damaged(p)
			}
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		case rec.Kind != Data:
		case rec.Payload == nil && rec.Odd != nil && IsDamage(rec.Odd):
			damaged(rec.Odd)
		default:
			readable(rec)
		}
	}
}

func (f *File) textDamage(s source) (Damage, error) {
	var lines lineTally
	var cut *problem.Problem
	err := eachMessage(s, lines.addReadable, func(p *problem.Problem) {
		if p.Ends {
			cut = p
		} else {
			lines.addUnreadable(p)
		}
	})
	damage := lines.damage()
	if cut != nil {
		damage.First = cut
		damage.Unknown = true
	}
	if damage.First != nil && !f.zipped && f.zeroedAtEdge() {
		damage.Unknown = true
	}
	return damage, err
}

// zeroedAtEdge reports whether the file begins or ends with a block of zeros.
func (f *File) zeroedAtEdge() bool {
	var block, zeros [16]byte
	for _, offset := range []int64{0, f.size - int64(len(block))} {
		if n, _ := f.r.ReadAt(block[:], offset); n == len(block) && block == zeros {
			return true
		}
	}
	return false
}

func (s *mcapSource) damage() (Damage, error) {
	var tally TimeTally
	var cut *problem.Problem // is reported before the messages that are salvaged from the last chunk
	err := eachMessage(s, func(rec *Record) { tally.AddReadable(rec.Logged.UnixNano()) }, func(p *problem.Problem) {
		if p.Ends {
			cut = p
		} else {
			tally.AddGap(p)
		}
	})
	if err != nil {
		return Damage{}, err
	}
	if cut != nil {
		tally.AddGap(cut)
	}
	summary, err := s.file.summary()
	if summary != nil {
		statistics := summary.Statistics
		tally.StatedStart = int64(statistics.StartTime)
		tally.StatedEnd = int64(statistics.EndTime)
		for id, c := range s.channels {
			if c.kind == kindMessage {
				tally.StatedCount += int64(statistics.ChannelMessages[id])
			}
		}
	}
	return tally.Damage(), err
}
