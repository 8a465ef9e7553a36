package input

import (
	"sort"
)

const (
	maxLead = 0.25 // by which a stamp may be ahead of its server's clock
	memory  = 60   // for how long a reply is kept, and so how long a stamp can be ambiguous
)

// reply says that the server's clock had a value at some running time between two bounds.
type reply struct {
	number   int // from 1
	from, to float64
	clock    float64
	// likelyAt narrows from by the replies before, unless the clock has stepped forward. The request may have been slow.
	likelyAt float64
}

// timeOf returns when the clock shows a stamp at the earliest, unless it steps in between.
func (r reply) timeOf(stamp float64) float64 { return r.from + stamp - r.clock }

func (r reply) duration() float64 { return r.to - r.from }

// replies are those of one server, oldest first.
type replies []reply

// date says when a reading was taken at the earliest. The zero value precedes all replies.
type date struct {
	isKnown bool
	stamp   float64
	taken   float64 // running time
	spread  float64 // by how much slow replies may have made that too early
	after   int     // the number of the earliest reply that the reading can follow directly
}

// notAfter corrects the date of a stamp that was slightly ahead of the clock when it arrived.
func (d date) notAfter(arrived float64) date {
	d.taken = min(d.taken, arrived)
	return d
}

func (all replies) last() reply { return all[len(all)-1] }

func (all *replies) add(from, to, clock float64) {
	added := reply{number: 1, from: from, to: to, clock: clock, likelyAt: from}
	if len(*all) > 0 {
		previous := all.last()
		added.number = previous.number + 1
		if likelyAt := previous.likelyAt + clock - previous.clock; from < likelyAt && likelyAt <= to+suspectDelay {
			added.likelyAt = min(likelyAt, to)
		}
	}
	*all = append(*all, added)
}

// forgetBefore drops the replies that say nothing about the clock since a running time.
func (all *replies) forgetBefore(running float64) {
	for len(*all) > 1 && (*all)[1].to < running {
		*all = (*all)[1:]
	}
}

// date returns the earliest date of a stamp that follows a previous one, and has arrived by a running time.
// It reports false if the clock cannot have shown the stamp. Since the last reply, the clock may have
// stepped forward unseen, so that reply vouches for no date after vouchedUntil.
func (all replies) date(previous date, stamp, arrived, vouchedUntil float64) (date, bool) {
	earliest := date{stamp: stamp}
	consider := func(after int, taken float64) {
		if previous.isKnown {
			taken = max(taken, previous.taken)
		}
		switch {
		case !earliest.isKnown, earliest.taken < arrived-memory:
			earliest = date{isKnown: true, stamp: stamp, taken: taken, after: after}
		case taken < earliest.taken: // the bounds of slow replies overlap
			earliest.taken = taken
		}
	}
	if first := all[0]; previous.after < first.number && stamp < first.clock {
		consider(0, first.timeOf(stamp))
		earliest.spread = first.duration()
	}
	start := sort.Search(len(all), func(i int) bool { return all[i].number >= previous.after })
	for i := start; i < len(all) && all[i].from <= arrived+maxLead; i++ {
		if earliest.isKnown && arrived-memory <= earliest.taken && earliest.taken <= all[i].from {
			break
		}
		if taken, fits := all.fit(i, previous, stamp); fits && taken <= arrived+maxLead {
			if i == len(all)-1 {
				taken = min(taken, vouchedUntil)
			}
			consider(all[i].number, taken)
			earliest.spread = max(earliest.spread, all[i].duration(), all[min(i+1, len(all)-1)].duration())
		}
	}
	return earliest, earliest.isKnown
}

// fit returns the earliest time between reply i and the next at which the clock can have shown a stamp.
func (all replies) fit(i int, previous date, stamp float64) (taken float64, fits bool) {
	start := all[i]
	taken = start.timeOf(stamp)
	if previous.after == start.number { // the clock has to get to the stamp from the previous one
		start = reply{from: previous.taken, clock: previous.stamp}
	}
	if i == len(all)-1 {
		return taken, stamp >= start.clock-rounding
	}
	next := all[i+1]
	taken = max(taken, start.timeOf(stamp), start.from)
	lowest := min(start.clock, next.clock-(next.to-start.from))
	// A clock that advances between two close replies may be slow, but has not stepped back.
	mayHaveGoneBack := next.clock <= all[i].clock || next.to-all[i].from > MinTimeout
	likelyAt := max(taken, all[i].likelyAt+stamp-all[i].clock)
	isReached := stamp <= next.clock || mayHaveGoneBack && likelyAt <= next.to+rounding
	afterStepForward := max(start.from, next.timeOf(stamp))
	return min(taken, afterStepForward), isReached && stamp >= lowest-rounding
}
