package proximity

import (
	"math"
	"path"
	"strings"
)

// matches reports whether a robot has a name, or matches it as a path.Match pattern.
func matches(pattern, robot string) bool {
	matched, _ := path.Match(pattern, robot) // a malformed pattern is only a name
	return matched || pattern == robot
}

// isPattern reports whether a string can match more than itself.
func isPattern(name string) bool { return strings.ContainsAny(name, `*?[\`) }

// group is a list of the robots that match a pattern.
type group struct {
	pattern string
	indexes []int // in Poses
	next    *group
}

// maxGroups bounds the patterns that a frame remembers, since a condition can compute them.
const maxGroups = 64

// matching returns the indexes of the robots that match a pattern.
func (f *Frame) matching(pattern string) (indexes []int) {
	n := 0
	for g := f.groups.Load(); g != nil; g, n = g.next, n+1 {
		if g.pattern == pattern {
			return g.indexes
		}
	}
	for i := range f.Poses {
		if matches(pattern, f.Poses[i].Robot) {
			indexes = append(indexes, i)
		}
	}
	if n < maxGroups {
		f.groups.Store(&group{pattern, indexes, f.groups.Load()}) // an entry lost in a race is computed again
	}
	return indexes
}

func (f *Frame) between(i, j int) float64 {
	a, b := &f.Poses[i], &f.Poses[j]
	return math.Sqrt(point{x: a.X, y: a.Y}.square(point{x: b.X, y: b.Y}))
}

// nearestMatching returns the distance from robot i to the nearest other one that matches, or NaN.
func (f *Frame) nearestMatching(i int, pattern string) float64 {
	nearest := math.NaN()
	for _, j := range f.matching(pattern) {
		if d := f.between(i, j); j != i && !(d >= nearest) {
			nearest = d
		}
	}
	return nearest
}

// NeighboursMatching counts the other robots that match a pattern and are at most radius metres from robot i.
func (f *Frame) NeighboursMatching(i int, radius float64, pattern string) (n int) {
	for _, j := range f.matching(pattern) {
		if j != i && f.between(i, j) <= radius {
			n++
		}
	}
	return n
}
