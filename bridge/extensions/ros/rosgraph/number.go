package rosgraph

import (
	"cmp"
	"slices"
	"strings"

	"callboard/bridge/robots"
	"callboard/internal/sorting"
)

// number assigns the N of robot_N to the robots that have none. stage_ros counts the
// position models of the world file. A robot whose place there is unknown or taken gets
// the number after the highest. No number changes while the graph has members.
func (g *Graph) number(list []robots.Robot) {
	if !g.watched() && misnumbered(list, g.numbers) {
		clear(g.numbers)
	}
	var placed, others []robots.Robot
	for _, r := range list {
		if _, done := g.numbers[r.Robot]; done || r.Published {
			continue
		}
		if worldIndex(r) >= 0 {
			placed = append(placed, r)
		} else {
			others = append(others, r)
		}
	}
	// A robot that is still connecting may have a place, so it waits. If others are
	// numbered by name, it must be counted too, or they would take its number.
	if !slices.ContainsFunc(others, connected) {
		others = nil
	}
	sorting.SortFunc(placed, func(a, b robots.Robot) int {
		return cmp.Or(strings.Compare(a.World, b.World), cmp.Compare(worldIndex(a), worldIndex(b)), natural(a.Robot, b.Robot))
	})
	sorting.SortFunc(others, func(a, b robots.Robot) int { return natural(a.Robot, b.Robot) })
	taken, next := map[int]bool{}, 0
	for _, n := range g.numbers {
		taken[n], next = true, max(next, n+1)
	}
	for _, r := range append(placed, others...) {
		n := worldIndex(r)
		if n < 0 || taken[n] {
			n = next
		}
		g.numbers[r.Robot], taken[n], next = n, true, max(next, n+1)
	}
}

// connected reports whether a robot's base, if it has one, is known.
func connected(r robots.Robot) bool {
	return len(r.Devices) > 0 && (r.Base != "" || len(r.Opening) == 0)
}

// worldIndex returns a robot's place in its world file, from 0, or -1 if it is unknown.
func worldIndex(r robots.Robot) int {
	index := -1
	for _, d := range r.Devices {
		if n := int(d.Annotation.Ordinal) - 1; n >= 0 && (index < 0 || (address{d.Interface, d.Index}).String() == r.Base) {
			index = n
		}
	}
	return index
}

// misnumbered reports whether the numbers contradict an unambiguous world-file order.
func misnumbered(list []robots.Robot, numbers map[string]int) bool {
	byIndex, byName := map[int]string{}, map[string]int{}
	for _, r := range list {
		if n := worldIndex(r); n >= 0 {
			if byIndex[n] != "" {
				return false // there are several worlds
			}
			byIndex[n], byName[r.Robot] = r.Robot, n
		}
	}
	for name, n := range numbers {
		if want, placed := byName[name]; placed && want != n || !placed && byIndex[n] != "" {
			return true
		}
	}
	return false
}

// number returns a robot's number, or -1 if it has none yet.
func (k known) number(robot string) int {
	if n, ok := k.numbers[robot]; ok {
		return n
	}
	return -1
}
