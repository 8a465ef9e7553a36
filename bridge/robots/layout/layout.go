// Package layout divides the devices of a Player server among its robots.
package layout

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"

	"callboard/player"
)

const (
	commonIndices  = 100 // device indices that are compared even if no pattern names them
	interfaceCodes = 128 // above those of all interfaces that can move
)

// Robot is a robot as it is configured.
type Robot struct {
	Name     string
	Patterns []string // of its devices; none means all that conditions know
}

// Layout is the robots of one server, which it identifies by index. It never changes.
// The zero value has no robots.
type Layout struct {
	Robots []Robot

	plain map[string]int // by pattern: the first robot that has it
	wild  []int          // robots that have a pattern with wildcards, or none; the last first
}

// New indexes the patterns, so that a server with a thousand robots does not try each
// pattern on each device.
func New(robots []Robot) Layout {
	l := Layout{Robots: robots, plain: map[string]int{}}
	for i, r := range slices.Backward(robots) {
		wild := len(r.Patterns) == 0
		for _, p := range r.Patterns {
			l.plain[p] = i
			wild = wild || strings.ContainsAny(p, `*?[\`)
		}
		if wild {
			l.wild = append(l.wild, i)
		}
	}
	return l
}

// Owner returns the first robot that asks for a device.
func (l *Layout) Owner(a player.Addr) (robot int, ok bool) {
	first := len(l.Robots)
	for _, name := range []string{a.String(), a.Interf.String()} {
		if i, named := l.plain[name]; named {
			first = min(first, i)
		}
	}
	for _, i := range slices.Backward(l.wild) {
		if i < first && Wanted(l.Robots[i].Patterns, a) {
			return i, true
		}
	}
	return first, first < len(l.Robots)
}

// Stopper returns the robot whose pilot stops a device.
func (l *Layout) Stopper(a player.Addr) (robot int, ok bool) {
	robot, ok = l.Owner(a)
	if !ok && len(l.Robots) == 1 && (len(l.Robots[0].Patterns) == 0 || slices.Contains(l.Robots[0].Patterns, "*")) {
		return 0, true // the gateway also serves devices that conditions cannot use
	}
	return robot, ok
}

// Stoppers returns the robots that would stop a device which matches the patterns.
// Without patterns, those are all robots.
func (l *Layout) Stoppers(patterns []string) (robots []int) {
	if len(patterns) == 0 {
		for i := range l.Robots {
			robots = append(robots, i)
		}
		return robots
	}
	indices := l.likelyIndices(patterns)
	for interf := range player.Interface(interfaceCodes) {
		if !Movable(interf) {
			continue
		}
		for index := range indices {
			a := player.Addr{Interf: interf, Index: index}
			if !Wanted(patterns, a) {
				continue
			}
			if robot, ok := l.Stopper(a); ok && !slices.Contains(robots, robot) {
				robots = append(robots, robot)
			}
		}
	}
	return robots
}

// likelyIndices returns the common device indices, and those in patterns or in the layout's.
func (l *Layout) likelyIndices(patterns []string) map[uint16]bool {
	indices := map[uint16]bool{}
	for index := range uint16(commonIndices) {
		indices[index] = true
	}
	patterns = slices.Clone(patterns)
	for _, r := range l.Robots {
		patterns = append(patterns, r.Patterns...)
	}
	for _, pattern := range patterns {
		a, _ := ParseDevice(pattern) // it has the index even if the interface is a wildcard
		indices[a.Index] = true
	}
	return indices
}

// Digest changes when the robots are renamed or regrouped. Stored holds contain it.
func (l *Layout) Digest() string {
	digest := fnv.New64a()
	for _, r := range l.Robots {
		fmt.Fprintln(digest, r.Name, r.Patterns)
	}
	return strconv.FormatUint(digest.Sum64(), 36)
}
