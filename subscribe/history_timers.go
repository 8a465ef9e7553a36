package subscribe

import (
	"fmt"
	"hash/fnv"
	"math"
	"slices"

	"callboard/subscribe/condition"
	"callboard/subscribe/internal/temporal"
)

// A timer is the history of a condition or fleet argument that has elapsed or age. Unlike a window,
// it cannot fill again after its broker has lost it. The robot's record therefore lists its timers,
// and for the next broker each of them follows an outage of unknown length.

// TimerID identifies a timer across brokers. It is stored. A collision only makes a new timer blind.
type TimerID uint32

// maxLostTimers limits how many lost timers are passed on, because their subscriptions may never return.
const maxLostTimers = 1024

// TimersConfig lets a session's timers outlast its broker. Its functions must not call the session.
type TimersConfig struct {
	// OwnerOf returns the name of a key's client session, which is the same at every broker.
	OwnerOf func(Key) string
	// Begun is called when a timer has its first reading, which changes the result of Timers.
	Begun func()
}

// timerList is what an evaluator knows of its robot's timers.
type timerList struct {
	config *TimersConfig // nil: they end with the session
	lost   []TimerID     // of an earlier broker, until their histories begin here; newest first
}

// KeepTimers precedes the first reading.
func (s *Session) KeepTimers(c TimersConfig) { s.eval.timers.config = &c }

// ExpectTimers takes the Timers of the robot's previous session.
func (s *Session) ExpectTimers(lost []TimerID) { s.eval.timers.lost = slices.Clone(lost) }

// Timers returns the timers that have begun, and then the lost ones that may still return.
func (s *Session) Timers() (all []TimerID) {
	hasBegun := map[TimerID]bool{}
	add := func(h *history) {
		if h != nil && (h.hasHadReading || h.series != nil || h.outage != nil) && h.isTimer() {
			hasBegun[h.timerID()] = true
		}
	}
	for _, h := range s.eval.histories {
		add(h)
	}
	for _, k := range s.ticker.contributions() {
		add(k.history)
	}
	timers := &s.eval.timers
	timers.lost = slices.DeleteFunc(timers.lost, func(id TimerID) bool { return hasBegun[id] })
	for id := range hasBegun {
		all = append(all, id)
	}
	slices.Sort(all)
	return append(all, timers.lost[:min(len(timers.lost), maxLostTimers)]...)
}

func countsTime(o condition.Operator) bool {
	return o.Window.Function == temporal.Elapsed || o.Window.Function == temporal.Age
}

func (h *history) isTimer() bool {
	return h.eval.timers.config != nil && h.waitsForWindows() && slices.ContainsFunc(h.operators, countsTime)
}

func (h *history) timerID() TimerID {
	digest := fnv.New32a()
	if !h.entry.sub.isArgument { // subscriptions share an argument's history
		fmt.Fprintf(digest, "%q %q ", h.eval.timers.config.OwnerOf(h.entry.key), h.entry.sub.Spec.ID)
	}
	fmt.Fprint(digest, h.track.program.Text())
	return TimerID(digest.Sum32())
}

// beginTimer precedes the history's first samples.
func (h *history) beginTimer() {
	if !h.isTimer() {
		return
	}
	timers := &h.eval.timers
	if i := slices.Index(timers.lost, h.timerID()); i >= 0 {
		timers.lost = slices.Delete(timers.lost, i, i+1)
		h.wasLost = true
	}
	timers.config.Begun()
}

// markLostPast makes all time before a new series of a lost timer a gap.
func (h *history) markLostPast(operator int, s *series) {
	if h.wasLost && countsTime(h.operators[operator]) {
		s.lapse.Take(math.Inf(-1), h.time(s.devices, &h.eval.env))
	}
}
