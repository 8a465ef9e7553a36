// Package presses lets a latch learn of a press that it has missed. It is pure. See DESIGN.md.
package presses

import (
	"slices"

	"callboard/subscribe/proximity"
)

const (
	maxPerValue = 4   // ended spells of one argument and value
	maxLogged   = 256 // spells of one robot

	maxMerged = 3 * maxPerValue // spells of one argument and value, with those of previous hosts
)

// Log is the spells of one robot, oldest first. It is immutable, because reports share it.
type Log []proximity.Spell

// With returns the log after an argument had a value at a time in µs, Unix.
func (l Log) With(argument uint64, isTrue bool, now int64) (next Log, hasChanged bool) {
	open := slices.IndexFunc(l, func(s proximity.Spell) bool { return s.Argument == argument && s.Length == 0 })
	if open >= 0 && l[open].IsTrue == isTrue {
		return l, false
	}
	next = slices.Clone(l)
	if open >= 0 {
		now = max(now, l[open].Began+1)
		next[open].Length = now - l[open].Began
		next = next.dropSuperseded(next[open])
	}
	next = append(next, proximity.Spell{Argument: argument, IsTrue: isTrue, Began: now})
	return next[max(0, len(next)-maxLogged):], true
}

// dropSuperseded keeps only the earlier spells of a value that were longer than its latest, and the newest of those.
func (l Log) dropSuperseded(latest proximity.Spell) Log {
	kept := 1
	for i, s := range slices.Backward(l) {
		if s.Argument != latest.Argument || s.IsTrue != latest.IsTrue || s == latest {
			continue
		}
		if s.Length > latest.Length && kept < maxPerValue {
			kept++
			continue
		}
		l = slices.Delete(l, i, i+1)
	}
	return l
}

// Ended returns the log with its open spells ended at a time in µs, Unix.
func (l Log) Ended(now int64) Log {
	next := slices.Clone(l)
	for i, s := range next {
		if s.Length == 0 {
			next[i].Length = max(1, now-s.Began)
		}
	}
	return next
}

// Merged returns the log with the ended spells of the robot's previous host before its own.
func (l Log) Merged(earlier Log) Log {
	next := slices.Clone(l)
	for _, s := range slices.Backward(earlier) {
		isKnown := false
		ofValue := 0
		for _, other := range next {
			if other.Argument == s.Argument && other.IsTrue == s.IsTrue {
				isKnown = isKnown || other.Began == s.Began
				ofValue++
			}
		}
		if !isKnown && s.Length > 0 && ofValue < maxMerged && len(next) < maxLogged {
			next = slices.Insert(next, 0, s)
		}
	}
	return next
}
