package search

import (
	"cmp"
	"context"
	"errors"
	"math"

	"golang.org/x/sync/errgroup"

	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/internal/problem"
	"callboard/internal/sorting"
	"callboard/player"
)

// record is what a robot's lane is handed.
type record struct {
	robot   *robot
	kind    kind
	subtype uint8
	time    float64 // s
	arrival float64 // s; 0 unless it is recorded and the query or a Tap uses it
	count   uint64  // of lost messages
	device  *player.Device
	payload any
	up      *session

	position position // of a data message, if the query has a coverage
}

// session is what begins with an up.
type session struct {
	world   string
	devices []*player.Device
	goesOn  bool // it began in an earlier file of the same recording
	trial   int

	worldTrial *worldTrial // nil if the query has no coverage
}

type kind uint8

const (
	data kind = iota
	pass
	unused // no condition needs it, but a Tap or the length of the run may
	up
	known
	down
	lost
	unreadable
	end
)

// batch is records on their way through the lanes.
type batch struct {
	records []record
	blocks  []*block      // that nobody needs after it
	tested  chan struct{} // takes a value from each lane
	found   []findings    // by lane
}

// A batch is sent when it has about so many records, or so many blocks: a
// file must not run out of them.
const (
	batchSize   = 2048
	batchBlocks = 2
)

// take notes what a file holds.
func (s *Search) take(f *file, rec *recording.Record, p *problem.Problem) {
	if p == nil {
		p = rec.Odd
	}
	if p != nil {
		s.fault(p)
	}
	if p != nil && !p.Warning && (rec == nil || rec.Payload == nil) {
		s.unread = true
		for _, r := range s.order { // the record may be of any robot
			f.records = append(f.records, record{robot: r, kind: unreadable})
		}
	}
	if rec == nil {
		return
	}
	name := rec.Robot
	if f.source.Name != nil {
		name = f.source.Name(name)
	}
	s.noteLoss(f.source.Trial, name, rec)
	isAbsent := rec.Cause == recording.NoAnswer || rec.Cause == recording.UnconfirmedEnd && s.robots[name] == nil
	if isAbsent { // there is nothing to test
		return
	}
	out := record{robot: s.robot(name), device: rec.Device}
	switch rec.Kind {
	case recording.Up:
		out.kind, out.up = up, &session{world: rec.World, devices: rec.Devices, goesOn: rec.Continued, trial: f.source.Trial}
	case recording.Known:
		out.kind = known
	case recording.Down:
		out.kind = down
	case recording.Lost:
		out.kind, out.count = lost, rec.Count
	default:
		out.time, out.subtype, out.payload = rec.Header.Timestamp, rec.Header.Subtype, rec.Payload
		if !rec.Logged.IsZero() {
			out.arrival = float64(rec.Logged.UnixMicro()) / 1e6
		}
		needed := s.config.Query.Choose(rec.Header.Interf)
		if needed == query.Nothing && s.config.Tap == nil && s.trials != nil { // it shows only that the run goes on
			out.kind = unused
			break
		}
		s.count(out.time)
		if pause := f.pauses.Take(f.run.Name(), rec.Robot, rec.Header); pause != nil {
			s.fault(pause)
		}
		if rec.Payload == nil {
			if needed != query.Time {
				return // a line without payload was sent to nobody
			}
			out.kind = pass
		} else if s.config.Tap != nil {
			out.kind = [...]kind{query.Whole: data, query.Time: pass, query.Nothing: unused}[needed]
		}
	}
	f.records = append(f.records, out)
}

func (s *Search) fault(p *problem.Problem) {
	if p.Warning {
		s.result.Warnings++
	} else {
		s.result.Problems++
	}
	if s.config.Problem != nil {
		s.config.Problem(p)
	}
}

func (s *Search) count(time float64) {
	if s.result.Messages++; s.result.Messages == 1 {
		s.result.First, s.result.Last = time, time
	}
	s.result.First, s.result.Last = min(s.result.First, time), max(s.result.Last, time)
}

// errEndedEarly stops the readers after Config.EndsAt has returned true.
var errEndedEarly = errors.New("search: ended early")

// endsAt reports whether the search ends before a record.
func (s *Search) endsAt(r *record) bool {
	isMessage := r.kind == data || r.kind == pass
	return isMessage && s.config.EndsAt != nil && s.config.EndsAt(r.robot.name, r.device.Addr, r.time)
}

// sequence puts the records of all files in one order and hands them to the
// lanes.
func (s *Search) sequence(ctx context.Context, readers *errgroup.Group) error {
	s.result.First, s.result.Last = math.NaN(), math.NaN()
	for _, f := range s.files {
		f.asleep = true
		if len(s.files) > 1 {
			if err := f.peek(ctx); err != nil {
				return err
			}
		}
	}
	if s.config.Query.UsesArrival() || s.config.Query.AlignsClocks() && simultaneous(s.files) {
		for _, f := range s.files {
			f.byArrival, f.begins = true, cmp.Or(f.arrives, f.begins)
		}
	}
	b, err := s.batch(ctx)
	for err == nil {
		var f *file
		if f, err = s.earliest(ctx, readers); f == nil || err != nil {
			break
		}
		if s.endsAt(&f.records[f.next]) {
			s.sendLast(b)
			return errEndedEarly
		}
		if s.trials != nil {
			s.trials.take(&f.records[f.next])
		}
		b.records = append(b.records, f.records[f.next])
		s.worlds.take(&f.records[f.next])
		if f.next++; f.next < len(f.records) {
			continue
		}
		b.blocks = append(b.blocks, f.current)
		f.current, f.records, f.next = nil, f.records[:0], 0
		if len(b.records) >= batchSize || len(b.blocks) >= batchBlocks || len(s.files) == 1 {
			s.send(b)
			b, err = s.batch(ctx)
		}
	}
	if err != nil {
		return err
	}
	s.sendLast(b)
	return nil
}

// sendLast sends a batch that ends all robots.
func (s *Search) sendLast(b *batch) {
	for _, r := range s.order {
		b.records = append(b.records, record{robot: r, kind: end})
	}
	s.send(b)
}

// simultaneous reports whether the files have arrival times, and some were recorded side by
// side. Their clocks can then be aligned, which needs them merged in the order of arrival.
func simultaneous(files []*file) bool {
	const together = 10 // s between their beginnings
	var begins []float64
	for _, f := range files {
		if f.arrives == 0 && !math.IsInf(f.begins, -1) {
			return false
		} else if f.arrives != 0 {
			begins = append(begins, f.arrives)
		}
	}
	sorting.Sort(begins)
	for i := 1; i < len(begins); i++ {
		if begins[i]-begins[i-1] <= together {
			return true
		}
	}
	return false
}

// earliest returns the file whose record is next: what tells of sessions at
// once, messages by time, of the same time those of the first file. nil is the
// end of all.
func (s *Search) earliest(ctx context.Context, readers *errgroup.Group) (*file, error) {
	for {
		var best *file
		for _, f := range s.files {
			if !f.ended && !f.asleep && f.next == len(f.records) {
				if _, err := s.load(ctx, f); err != nil {
					return nil, err
				}
			}
		}
		for _, f := range s.files {
			if f.ended || f.previous != nil && !f.previous.ended {
				continue
			}
			if best == nil || f.when() < best.when() {
				best = f
			}
		}
		if best == nil || !best.asleep {
			return best, nil
		}
		if err := s.wake(ctx, readers, best); err != nil {
			return nil, err
		}
	}
}

// when is the time of the file's next record.
func (f *file) when() float64 {
	if f.asleep {
		return f.begins
	}
	if r := &f.records[f.next]; r.kind == data || r.kind == pass || r.kind == unused {
		if f.byArrival {
			return cmp.Or(r.arrival, r.time)
		}
		return r.time
	}
	return math.Inf(-1)
}

// batch returns an empty batch.
func (s *Search) batch(ctx context.Context) (*batch, error) {
	select {
	case b := <-s.free:
		return b, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// send hands a batch to all lanes, and to who waits for them. There is room
// for all.
func (s *Search) send(b *batch) {
	for _, lane := range s.lanes {
		lane <- b
	}
	s.done <- b
}
