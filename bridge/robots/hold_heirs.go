package robots

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"

	"callboard/player"
)

const (
	maxStoredPatterns = 2048 // bytes; a robot with more counts as having all devices
	commonIndices     = 100  // device indices that are compared even if no pattern names them
	interfaceCodes    = 128  // above those of all interfaces that can move
)

func storablePatterns(patterns []string) string {
	joined := strings.Join(patterns, " ")
	if len(joined) > maxStoredPatterns || slices.Contains(patterns, "*") {
		return ""
	}
	return joined
}

// layoutDigest changes when the session's robots are renamed or regrouped.
func (s *session) layoutDigest() string {
	digest := fnv.New64a()
	for _, one := range s.robots {
		fmt.Fprintln(digest, one.name, one.patterns)
	}
	return strconv.FormatUint(digest.Sum64(), 36)
}

// newcomers are the robots that can inherit holds.
type newcomers struct {
	byAddress map[string][]*session
	byName    map[string]*robot
	layouts   map[*session]string
}

func (n newcomers) add(s *session) {
	n.byAddress[s.server.Address] = append(n.byAddress[s.server.Address], s)
	n.layouts[s] = s.layoutDigest()
	for _, one := range s.robots {
		n.byName[one.name] = one
	}
}

// heirsOf returns the robots that may have a held robot's devices, or else its namesake.
func (n newcomers) heirsOf(h StoredHold) (heirs []*robot) {
	namesake := n.byName[h.Robot]
	if namesake != nil && namesake.session.server.Address == h.Address && n.layouts[namesake.session] == h.Layout {
		return []*robot{namesake}
	}
	for _, s := range n.byAddress[h.Address] {
		heirs = append(heirs, s.stoppersOf(strings.Fields(h.Devices))...)
	}
	if len(heirs) == 0 && namesake != nil { // its address may be spelt differently, or have changed
		return []*robot{namesake}
	}
	return heirs
}

// stoppersOf returns the robots that would stop a device which matches the patterns.
func (s *session) stoppersOf(patterns []string) (stoppers []*robot) {
	if len(patterns) == 0 {
		return s.robots
	}
	indices := s.likelyIndices(patterns)
	for interf := range player.Interface(interfaceCodes) {
		if !movable(interf) {
			continue
		}
		for index := range indices {
			a := player.Addr{Interf: interf, Index: index}
			if !wanted(patterns, a) {
				continue
			}
			if one := s.stopperOf(a); one != nil && !slices.Contains(stoppers, one) {
				stoppers = append(stoppers, one)
			}
		}
	}
	return stoppers
}

// likelyIndices returns the common device indices, and those in patterns or in the session's.
func (s *session) likelyIndices(patterns []string) map[uint16]bool {
	indices := map[uint16]bool{}
	for index := range uint16(commonIndices) {
		indices[index] = true
	}
	patterns = slices.Clone(patterns)
	for _, one := range s.robots {
		patterns = append(patterns, one.patterns...)
	}
	for _, pattern := range patterns {
		a, _ := parseDevice(pattern) // it has the index even if the interface is a wildcard
		indices[a.Index] = true
	}
	return indices
}
