package rosbag

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"callboard/internal/problem"
	"callboard/internal/sorting"
)

// maxOpenSplits limits the files of a bag that are read together.
const maxOpenSplits = 32

// splits are the files of a bag, some of which overlap in time.
type splits struct {
	name  string  // of the folder
	files []split // by their start
}

type split struct {
	part
	span Span
}

// mergeSplits makes the files one part if their times overlap. If the recorder's clock was reset,
// only their listed order keeps the times before and after the reset apart.
func (r *Reader) mergeSplits() {
	var files []split
	var previousEnd int64
	for _, p := range r.parts {
		span := spanOf(p)
		if span == (Span{}) { // an unreadable file is reported after the one before it
			span = Span{previousEnd, previousEnd}
		}
		files = append(files, split{p, span})
		previousEnd = span.End
	}
	sorting.SortStableFunc(files, func(a, b split) int { return cmp.Compare(a.span.Start, b.span.Start) })
	var overlap, end int64
	for _, f := range files {
		overlap = max(overlap, end-f.span.Start)
		end = max(end, f.span.End)
	}
	if overlap == 0 || overlap > maxOverlap && slices.ContainsFunc(r.parts, r.hasClockReset) {
		return
	}
	r.parts = []part{&splits{name: r.path, files: files}}
}

// hasClockReset reports whether a topic runs backwards within a file. It leaves errors for Next to report.
func (r *Reader) hasClockReset(p part) bool {
	c, err := p.read(r.wanted)
	return err == nil && runsBackwards(c, func(from, to int64) bool { return from-to > maxOverlap })
}

// runsBackwards reports whether isReset accepts a step of some topic, and closes the cursor.
func runsBackwards(c cursor, isReset func(from, to int64) bool) bool {
	defer c.close()
	latest := map[*Topic]int64{}
	for {
		m, err := c.next()
		switch {
		case isProblem(err):
		case err != nil:
			return false
		case isReset(latest[m.Topic], m.Time):
			return true
		default:
			latest[m.Topic] = max(latest[m.Topic], m.Time)
		}
	}
}

func (s *splits) read(wanted selection) (cursor, error) {
	return &splitCursor{splits: s, wanted: wanted, unopened: s.files}, nil
}

// splitCursor interleaves files by time. It opens each only when it is due.
type splitCursor struct {
	*splits
	wanted    selection
	unopened  []split
	open      []*lane
	last      *lane // of the last message
	hasWarned bool
}

func (c *splitCursor) next() (Message, error) {
	c.last = nil
	for {
		first, err := c.earliestLane()
		if err != nil {
			return Message{}, err
		}
		isFileDue := len(c.unopened) > 0 && (first == nil || c.unopened[0].span.Start < first.head.Time)
		switch {
		case isFileDue && len(c.open) < maxOpenSplits:
			if err := c.openNext(); err != nil {
				return Message{}, err
			}
		case isFileDue && !c.hasWarned:
			c.hasWarned = true
			p := inFile(c.name, fmt.Sprintf("more than %d files overlap in time, so some messages are out of order", maxOpenSplits))
			p.Warning = true
			return Message{}, p
		case first == nil:
			return Message{}, io.EOF
		default:
			m := first.head
			first.head = Message{}
			c.last = first
			return m, nil
		}
	}
}

func (c *splitCursor) openNext() error {
	opened, err := c.unopened[0].read(c.wanted)
	c.unopened = c.unopened[1:]
	if err == nil {
		c.open = append(c.open, &lane{cursor: opened})
	}
	return err
}

// earliestLane returns the open file with the earliest message, or nil. It closes those that have ended.
func (c *splitCursor) earliestLane() (first *lane, err error) {
	for i := 0; i < len(c.open); {
		l := c.open[i]
		if l.head.Topic == nil {
			m, err := l.next()
			if err == io.EOF {
				l.close()
				c.open = slices.Delete(c.open, i, i+1)
				continue
			}
			if err != nil {
				return nil, err
			}
			l.head = m
		}
		if first == nil || l.head.Time < first.head.Time {
			first = l
		}
		i++
	}
	return first, nil
}

func (c *splitCursor) progress() float64 {
	done := float64(len(c.files) - len(c.unopened) - len(c.open))
	for _, l := range c.open {
		done += min(1, l.progress())
	}
	return done / float64(len(c.files))
}

func (c *splitCursor) problem(message string) *problem.Problem {
	if c.last == nil {
		return inFile(c.name, message)
	}
	return c.last.problem(message)
}

func (c *splitCursor) close() {
	for _, l := range c.open {
		l.close()
	}
}
