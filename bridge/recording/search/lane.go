package search

import (
	"context"
	"math"

	"callboard/player"
	"callboard/subscribe/condition"
)

// findings are what a lane found in a batch.
type findings struct {
	record int // that is tested now
	text   []byte
	all    []finding
}

// finding is a notification: of which record, and where its text ends.
type finding struct {
	record, end int
	trial       *trial
}

func (f *findings) add(t *trial, text []byte) {
	f.text = text
	f.all = append(f.all, finding{f.record, len(text), t})
}

// test tests the robots of one lane.
func (s *Search) test(ctx context.Context, lane int) {
	for {
		select {
		case b, more := <-s.lanes[lane]:
			if !more {
				return
			}
			f := &b.found[lane]
			s.at[lane] = f
			f.text, f.all = f.text[:0], f.all[:0]
			for i := range b.records {
				if r := &b.records[i]; r.robot.lane == lane {
					f.record = i
					r.robot.segments.follow(r)
					r.test()
					r.robot.readings.follow(r)
				}
			}
			b.tested <- struct{}{} // there is room for all
		case <-ctx.Done():
			return
		}
	}
}

// test hands a record to its robot.
func (r *record) test() {
	if r.kind == data || r.kind == pass {
		r.robot.SetArrival(r.arrival)
	}
	if tap := r.robot.tap; tap != nil && r.payload != nil {
		tap.Arrive(player.Reading{Device: r.device, Subtype: r.subtype, Time: r.time, Payload: r.payload}, int64(math.Round(r.arrival*1e6)))
	} else if tap != nil {
		defer r.tell(tap)
	}
	switch r.kind {
	case data:
		r.robot.Arrive(player.Reading{Device: r.device, Subtype: r.subtype, Time: r.time, Payload: r.payload})
	case pass:
		r.robot.Pass(r.device, r.subtype, r.time)
	case up:
		r.robot.SetTrial(r.up.trial)
		r.robot.Up(r.up.world, r.up.devices, r.up.goesOn)
	case known:
		r.robot.Known(r.device)
	case down:
		r.robot.Down()
	case lost:
		r.robot.Miss(condition.Lost)
	case unreadable:
		r.robot.Miss(condition.Unreadable)
	case end:
		r.robot.End()
	}
}

// tell passes a record other than a reading to a tap.
func (r *record) tell(tap Tap) {
	switch r.kind {
	case up:
		tap.Up(r.up.world, r.up.devices, r.up.goesOn)
	case known:
		tap.Known(r.device)
	case down:
		tap.Down()
	case lost:
		tap.Lost(r.count)
	}
}

// collect hands out what the lanes found, in the order of the records, and
// hands batches and blocks back.
func (s *Search) collect(ctx context.Context) error {
	for {
		select {
		case b, more := <-s.done:
			if !more {
				return nil
			}
			for range s.lanes {
				select {
				case <-b.tested:
				case <-ctx.Done():
					return ctx.Err()
				}
			}
			if err := s.hand(b); err != nil {
				return err
			}
			if err := s.finish(b.ended); err != nil {
				return err
			}
			b.ended = nil
			for _, k := range b.blocks {
				k.file.free <- k
			}
			clear(b.records)
			clear(b.blocks)
			b.records, b.blocks = b.records[:0], b.blocks[:0]
			s.free <- b
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// hand hands out what was found in a batch.
func (s *Search) hand(b *batch) error {
	next, from := make([]int, len(b.found)), make([]int, len(b.found))
	for {
		first := -1
		for lane := range b.found {
			if all := b.found[lane].all; next[lane] < len(all) &&
				(first < 0 || all[next[lane]].record < b.found[first].all[next[first]].record) {
				first = lane
			}
		}
		if first < 0 {
			return nil
		}
		f := &b.found[first]
		t, end := f.all[next[first]].trial, f.all[next[first]].end
		t.notifications++
		if text := f.text[from[first]:end]; t.number > s.writing && t.config.Write != nil {
			t.held.add(t, append(t.held.text, text...))
		} else if err := s.write(t, text); err != nil {
			return err
		}
		from[first] = end
		next[first]++
	}
}

func (s *Search) write(t *trial, text []byte) error {
	s.written++
	if t.config.Write == nil {
		return nil
	}
	return t.config.Write(s.written, text)
}

// finish sums up some trials, and writes the notifications that have waited for them.
func (s *Search) finish(ended []*trial) error {
	for _, t := range ended {
		t.finish()
		if len(s.trials) > 1 { // see Search.Robot
			t.release()
		}
	}
	for s.writing+1 < len(s.trials) && s.trials[s.writing].isFinished {
		s.writing++
		t := s.trials[s.writing]
		from := 0
		for _, held := range t.held.all {
			if err := s.write(t, t.held.text[from:held.end]); err != nil {
				return err
			}
			from = held.end
		}
		t.held = findings{}
	}
	return nil
}
