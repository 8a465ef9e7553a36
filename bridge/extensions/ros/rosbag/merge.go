package rosbag

import (
	"cmp"
	"errors"
	"io"
	"maps"

	"callboard/internal/problem"
	"callboard/internal/sorting"
)

const (
	// maxOverlap is the time in nanoseconds by which consecutive chunks may
	// overlap in a file that is read in its stored order.
	maxOverlap = 1e9
	// maxLanes limits the chunks in memory. Further topics share lanes.
	maxLanes = 32
	// maxLaneData is the bytes of highly compressed MCAP chunks that all lanes may hold together.
	maxLaneData = 512 << 20
)

// merge interleaves topics by time. Dataset converters often write one whole
// topic after another, which would put every scan before the first pose.
type merge struct {
	lanes    []lane
	last     *lane
	reported map[string]bool // lanes that share a chunk find the same damage
	cut      error           // the end of a truncated file, held back until all lanes are done
}

type lane struct {
	cursor
	head Message // without a Topic once it has been returned
	done bool
}

// An opener returns a cursor for some topics of a file, as one of a number of lanes.
type opener func(wanted selection, lanes int) (cursor, error)

func mergeTopics(wanted selection, open opener) (cursor, error) {
	if len(wanted) < 2 {
		return open(wanted, 1)
	}
	m := &merge{reported: map[string]bool{}}
	topics := sorting.SortedFunc(maps.Keys(wanted), compareTopics)
	lanes := min(len(topics), maxLanes)
	for first := range lanes {
		group := selection{}
		for i := first; i < len(topics); i += maxLanes {
			group[topics[i]] = true
		}
		c, err := open(group, lanes)
		if err != nil {
			m.close()
			return nil, err
		}
		m.lanes = append(m.lanes, lane{cursor: c})
	}
	m.last = &m.lanes[0]
	return m, nil
}

func (m *merge) next() (Message, error) {
	var first *lane
	for i := range m.lanes {
		l := &m.lanes[i]
		for !l.done && l.head.Topic == nil {
			var err error
			if l.head, err = l.next(); err == io.EOF {
				l.done = true
			} else if isCut(err) {
				m.cut = err
			} else if err != nil && !m.reported[err.Error()] {
				if isProblem(err) && len(m.reported) < 1000 {
					m.reported[err.Error()] = true
				}
				return Message{}, err
			}
		}
		if !l.done && (first == nil || l.head.Time < first.head.Time) {
			first = l
		}
	}
	if first == nil {
		err := cmp.Or(m.cut, io.EOF)
		m.cut = nil
		return Message{}, err
	}
	out := first.head
	m.last, first.head = first, Message{}
	return out, nil
}

func isCut(err error) bool {
	if err == nil {
		return false
	}
	p, ok := errors.AsType[*problem.Problem](err)
	return ok && p.Ends
}

func (m *merge) progress() (sum float64) {
	for _, l := range m.lanes {
		sum += l.progress()
	}
	return sum / float64(len(m.lanes))
}

func (m *merge) problem(message string) *problem.Problem { return m.last.problem(message) }

func (m *merge) close() {
	for _, l := range m.lanes {
		l.close()
	}
}
