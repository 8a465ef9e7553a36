package link

import (
	"cmp"
	"fmt"
	"slices"

	"callboard/bridge/link/multicast"
	"callboard/bridge/overlay/api"
)

const (
	// minShared is the shortest content of a reading that is worth being shared,
	// bytes.
	minShared = 64
	// maxPut is how many steps of the broker go into one of the machine, and putBytes from how
	// many bytes on no more do: about a burst, since the machine copies what has to wait.
	maxPut   = 64
	putBytes = 40 << 10
	// maxJoined is the weight up to which frames to one neighbour become one.
	maxJoined = 32 << 10
)

// seriesWriter makes series of what one step says to several neighbours.
type seriesWriter struct {
	put     multicast.Put
	bytes   int      // in put
	buffers [][]byte // of put
	plain   []byte   // readings and frames of a series
	count   map[*api.Reading]int
	shared  []*api.Reading
	series  multicast.Series
	members []member
	joined  [][]api.Message // of join, for each session
}

// member is a frame that a series may take.
type member struct {
	*queued
	rank uint16
}

// send sends what waits: by multicast, or over the links of those that it is for.
func (g *segment) send() {
	g.links.queueMu.Lock()
	all := g.queue
	g.queue = g.spare[:0]
	g.links.queueMu.Unlock()
	g.spare = all
	w := &g.series
	for rest := all; len(rest) > 0; {
		g.mu.Lock()
		w.put.Series, w.bytes = w.put.Series[:0], 0
		for steps := 0; len(rest) > 0 && steps < maxPut && w.bytes < putBytes; steps++ {
			step := rest[:stepOf(rest)]
			rest = w.join(step, rest[len(step):])
			g.sendStep(step)
		}
		if len(w.put.Series) > 0 {
			g.stepLocked(&w.put)
		}
		g.mu.Unlock()
	}
	clear(all)
	for _, messages := range w.joined {
		clear(messages[:cap(messages)])
	}
}

// stepOf returns how many of the first frames belong to one step, which has one frame for a
// session at most.
func stepOf(all []queued) int {
	for n := 1; n < len(all); n++ {
		if all[n].step != all[0].step || slices.ContainsFunc(all[:n], func(q queued) bool { return q.session == all[n].session }) {
			return n
		}
	}
	return len(all)
}

// join adds to a step's frames those of the steps that wait behind it, as long as each passes
// one reading on to the same sessions. Under load a series and a frame then cost each reading
// little. It returns what is left.
func (w *seriesWriter) join(step, rest []queued) []queued {
	n := len(step)
	if n < 2 || !passesOn(step, step) {
		return rest
	}
	for len(w.joined) < n {
		w.joined = append(w.joined, nil)
	}
	most := min(maxJoined, multicast.MaxSeries/n)
	for first := true; stepOf(rest) == n && passesOn(rest[:n], step); first, rest = false, rest[n:] {
		for i := range step {
			if step[i].weight+rest[i].weight > most {
				return rest
			}
		}
		for i := range step {
			if first {
				w.joined[i] = append(w.joined[i][:0], step[i].messages...)
			}
			w.joined[i] = append(w.joined[i], rest[i].messages...)
			step[i].messages = w.joined[i]
			step[i].weight += rest[i].weight
		}
	}
	return rest
}

// passesOn reports whether frames are for the sessions of a step, and each is a notification
// of the same reading, one that is worth being shared.
func passesOn(frames, step []queued) bool {
	var reading *api.Reading
	for i := range frames {
		q := &frames[i]
		n, is := q.messages[0].(*api.NotifyMessage)
		if !is || len(q.messages) > 1 || q.session != step[i].session || i > 0 && n.Reading != reading {
			return false
		}
		reading = n.Reading
	}
	return worthSharing(reading)
}

func worthSharing(r *api.Reading) bool {
	return r != nil && len(r.JSON)+len(r.Messages) >= minShared
}

// sendStep sends what one step says to several sessions. It is called with g.mu
// held.
func (g *segment) sendStep(all []queued) {
	w := &g.series
	w.choose(g, all)
	for i := range all {
		q := &all[i]
		switch {
		case g.sessions[q.session.number] != q.session: // it has ended
			q.session.peer.dropped.Add(uint64(len(q.messages)))
		case !slices.ContainsFunc(w.members, func(m member) bool { return m.queued == q }):
			g.sendOverLink(q)
		}
	}
	if len(w.members) > 0 {
		w.append(g)
	}
}

// choose finds the frames that go by multicast: those to members that share a
// reading with another.
func (w *seriesWriter) choose(g *segment, all []queued) {
	clear(w.members)
	w.members, w.shared = w.members[:0], w.shared[:0]
	if len(all) < 2 || g.machine.Full() {
		return
	}
	weight := 0
	for i := range all {
		q := &all[i]
		rank, ok := g.machine.Rank(q.session.number)
		if !ok || weight+q.weight > multicast.MaxSeries || hasReplay(q.messages) {
			continue
		}
		weight += q.weight
		w.members = append(w.members, member{q, rank})
	}
	if w.count == nil {
		w.count = map[*api.Reading]int{}
	}
	clear(w.count)
	for _, m := range w.members {
		for r := range readingsOf(m.messages) {
			if w.count[r]++; w.count[r] == 2 {
				w.shared = append(w.shared, r)
			}
		}
	}
	w.members = slices.DeleteFunc(w.members, func(m member) bool {
		for r := range readingsOf(m.messages) {
			if w.count[r] > 1 {
				return false
			}
		}
		return true
	})
	slices.SortFunc(w.members, func(a, b member) int { return cmp.Compare(a.rank, b.rank) })
}

func hasReplay(messages []api.Message) bool {
	return slices.ContainsFunc(messages, func(m api.Message) bool { _, replay := m.(*api.ReplayMessage); return replay })
}

// readingsOf yields the readings of a frame that may be shared, each once.
func readingsOf(messages []api.Message) func(func(*api.Reading) bool) {
	return func(yield func(*api.Reading) bool) {
		for i, m := range messages {
			n, ok := m.(*api.NotifyMessage)
			if !ok || !worthSharing(n.Reading) || notifiedBefore(messages[:i], n.Reading) {
				continue
			}
			if !yield(n.Reading) {
				return
			}
		}
	}
}

func notifiedBefore(messages []api.Message, r *api.Reading) bool {
	return slices.ContainsFunc(messages, func(m api.Message) bool {
		n, ok := m.(*api.NotifyMessage)
		return ok && n.Reading == r
	})
}

// append writes a series of the members' frames, to be put into the machine.
func (w *seriesWriter) append(g *segment) {
	s := &w.series
	s.Readings, s.Sections = s.Readings[:0], s.Sections[:0]
	w.plain = keep(w.plain)
	ends := make([]int, 0, 32) // of readings and frames in w.plain
	encoder := w.members[0].session.encoder
	for _, r := range w.shared {
		start := len(w.plain)
		w.plain = encoder.AppendReading(w.plain, r)
		ends = append(ends, len(w.plain))
		g.saved += uint64(w.count[r]-1) * uint64(len(w.plain)-start)
	}
	for _, m := range w.members {
		start := len(w.plain)
		var err error
		if w.plain, err = m.session.encoder.Append(w.plain, m.messages, w.shared...); err == nil && len(w.plain)-start > m.session.maxFrame {
			err = fmt.Errorf("a frame of %d bytes exceeds the neighbour's limit of %d", len(w.plain)-start, m.session.maxFrame)
		}
		if err != nil {
			m.session.end(err)
		}
		ends = append(ends, len(w.plain))
		m.session.peer.sent.count(len(m.messages), len(w.plain)-start)
		s.Sections = append(s.Sections, multicast.Section{Rank: m.rank, Pair: g.machine.Number(m.session.number)})
		m.session.release(m.weight)
	}
	start := 0
	for i, end := range ends {
		if part := w.plain[start:end]; i < len(w.shared) {
			s.Readings = append(s.Readings, part)
		} else {
			s.Sections[i-len(w.shared)].Frame = part
		}
		start = end
	}
	if s.Size() > multicast.MaxSeries {
		for _, m := range w.members {
			m.session.end(fmt.Errorf("a series of %d bytes; expected up to %d", s.Size(), multicast.MaxSeries))
		}
		return
	}
	at := len(w.put.Series)
	if at == len(w.buffers) {
		w.buffers = append(w.buffers, nil)
	}
	w.buffers[at] = s.Append(keep(w.buffers[at]))
	w.put.Series, w.bytes = append(w.put.Series, w.buffers[at]), w.bytes+len(w.buffers[at])
}

// sendOverLink hands a frame to its session's writer.
func (g *segment) sendOverLink(q *queued) {
	s := q.session
	weight := q.weight
	for part := range api.Parts(q.messages, api.ReplayBytes) {
		plain, err := s.encoder.Append(nil, part)
		if err != nil {
			s.end(err)
			return
		}
		s.push(outgoing{plain: plain, number: g.machine.Number(s.number), count: len(part), weight: weight})
		weight = 0 // with the first part: the writer takes them together, or none
	}
}
